package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.identity.Rejection;
import io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class CredentialsNoticeTest {

  @ParameterizedTest
  @EnumSource
  void aRejectionIsRecognizedByItsCodeWhateverTextFollows(Rejection why) {
    String sent = PeerLink.reason(CredentialsNotice.status(why));
    String protocol = "FAILED_PRECONDITION rejected (" + why.code() + ")";

    assertThat(sent).startsWith(protocol);
    assertThat(CredentialsNotice.rejectionIn(sent)).contains(why);
    assertThat(CredentialsNotice.rejectionIn(protocol + ": in other words")).contains(why);
  }

  @Test
  void anotherFailureThatQuotesARejectionIsNotOne() {
    String quoted = PeerLink.reason(CredentialsNotice.status(Rejection.OTHER_CLUSTER));

    assertThat(
            CredentialsNotice.rejectionIn(
                PeerLink.reason(Status.UNAVAILABLE.withDescription(quoted))))
        .isEmpty();
  }
}

package dengine.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterUnavailableException;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.UnreadAnswers;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

final class EtcdErrorsTest {

  private static Status withoutRoom(boolean read) {
    return EtcdErrors.of(UnreadAnswers.refusal(read, 1 << 20, 0, new RequestMemory())).getStatus();
  }

  @Test
  void aCommandThatNeedsAHigherClusterVersionSaysSo() {
    Status status =
        EtcdErrors.of(new ClusterUnavailableException("leases need cluster version 2.2"))
            .getStatus();

    assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(status.getDescription()).isEqualTo("etcdserver: leases need cluster version 2.2");
  }

  @Test
  void aWriteWhoseAnswerHasNoRoomIsNotCalledRefused() {
    assertThat(withoutRoom(true).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(withoutRoom(false).getCode()).isEqualTo(Status.Code.UNKNOWN);
    assertThat(withoutRoom(false).getDescription()).contains("was executed");
  }
}

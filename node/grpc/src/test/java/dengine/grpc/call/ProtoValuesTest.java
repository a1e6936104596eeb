package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.InvalidRequestException;
import dengine.api.TimeToLive;
import dengine.api.expiry.Expiry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ProtoValuesTest {

  @Test
  void onlyATimeToLiveHasAnUpperLimit() {
    long longest = TimeToLive.LONGEST.toMillis();

    assertThat(ProtoValues.expiry(0)).isEqualTo(Expiry.NEVER);
    assertThat(ProtoValues.expiry(-1)).isEqualTo(Expiry.KEEP);
    assertThat(ProtoValues.expiry(Long.MIN_VALUE)).isEqualTo(new Expiry.WithLease(Long.MAX_VALUE));
    assertThat(ProtoValues.expiry(longest)).isEqualTo(new Expiry.After(longest));
    assertThatThrownBy(() -> ProtoValues.expiry(longest + 1))
        .isInstanceOf(InvalidRequestException.class);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, Long.MIN_VALUE, Long.MAX_VALUE})
  void secondsNeverStandForALeaseOrTheCurrentExpiry(long seconds) {
    assertThatThrownBy(() -> ProtoValues.expiryInSeconds(seconds))
        .isInstanceOf(InvalidRequestException.class);
  }
}

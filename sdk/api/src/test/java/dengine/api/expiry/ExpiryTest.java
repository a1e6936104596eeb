package dengine.api.expiry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.InvalidRequestException;
import dengine.api.TimeToLive;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ExpiryTest {

  @Test
  void theEncodingMatchesExistingLogsAndClients() {
    Map<Long, Expiry> encodings =
        Map.of(
            0L,
            Expiry.NEVER,
            1L,
            new Expiry.After(1),
            Long.MAX_VALUE,
            new Expiry.After(Long.MAX_VALUE),
            -1L,
            Expiry.KEEP,
            -2L,
            new Expiry.WithLease(1),
            Long.MIN_VALUE,
            new Expiry.WithLease(Long.MAX_VALUE));

    encodings.forEach(
        (encoded, expiry) -> {
          assertThat(expiry.encode()).isEqualTo(encoded);
          assertThat(Expiry.decode(encoded)).isEqualTo(expiry);
        });
  }

  @Test
  void durationsOfThePublicApiConvertInBothDirections() {
    Map<Duration, Expiry> durations =
        Map.of(
            Duration.ofMillis(1),
            new Expiry.After(1),
            TimeToLive.LONGEST,
            new Expiry.After(TimeToLive.LONGEST.toMillis()),
            TimeToLive.KEEP,
            Expiry.KEEP,
            TimeToLive.of(1),
            new Expiry.WithLease(1),
            TimeToLive.of(Long.MAX_VALUE),
            new Expiry.WithLease(Long.MAX_VALUE));

    durations.forEach(
        (ttl, expiry) -> {
          assertThat(Expiry.decode(TimeToLive.millis(ttl))).isEqualTo(expiry);
          assertThat(TimeToLive.ofMillis(expiry.encode())).isEqualTo(ttl);
        });
  }

  @Test
  void anOrdinaryNegativeDurationIsNotMistakenForALease() {
    for (Duration ttl : List.of(Duration.ZERO, Duration.ofMillis(-1), Duration.ofSeconds(-7))) {
      assertThatThrownBy(() -> TimeToLive.millis(ttl)).isInstanceOf(InvalidRequestException.class);
    }
  }

  @Test
  void valuesThatWouldEncodeAsAnotherKindAreRejected() {
    assertThatThrownBy(() -> new Expiry.After(0)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> new Expiry.WithLease(0)).isInstanceOf(IllegalArgumentException.class);
  }
}

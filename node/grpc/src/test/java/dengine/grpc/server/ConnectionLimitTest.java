package dengine.grpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ConnectionLimitTest {

  private static final int MANY = 100;

  private final ConnectionLimit limit = new ConnectionLimit(MANY);

  @Test
  void hostsWithFewGetInWhileAnotherHasTooMany() {
    for (int i = 0; i < MANY; i++) {
      assertThat(limit.begin("crowd")).isTrue();
    }
    assertThat(limit.begin("crowd")).isFalse();
    limit.end("crowd"); // the rejected one is closed

    for (int i = 0; i < ConnectionLimit.FEW; i++) {
      assertThat(limit.begin("peer")).isTrue();
    }
    assertThat(limit.begin("peer")).isFalse();
  }

  @Test
  void manyHostsTogetherHaveALimitToo() {
    for (int i = 0; i < MANY * 3 / 2; i++) {
      assertThat(limit.begin("host " + i)).isTrue();
    }
    assertThat(limit.begin("another")).isFalse();
  }

  @Test
  void closedConnectionsFreeCapacity() {
    for (int i = 0; i < 10 * MANY; i++) {
      assertThat(limit.begin("crowd")).isTrue();
      limit.end("crowd");
    }
    assertThat(limit.count()).isZero();
  }
}

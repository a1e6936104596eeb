package dengine.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.expiry.Expiry;
import dengine.proto.v1.Command;
import org.junit.jupiter.api.Test;

final class UnaryCallsTest {

  @Test
  void onlyATimeToLiveOfWholeSecondsFitsAUnaryPut() {
    assertThat(UnaryCalls.write(put(Expiry.NEVER))).isNotNull();
    assertThat(UnaryCalls.write(put(new Expiry.After(2000)))).isNotNull();
    assertThat(UnaryCalls.write(put(new Expiry.After(1500)))).isNull();
    assertThat(UnaryCalls.write(put(Expiry.KEEP))).isNull();
    // Encoded as -1000, which looks like a whole number of seconds.
    assertThat(UnaryCalls.write(put(new Expiry.WithLease(999)))).isNull();
  }

  private static Command put(Expiry expiry) {
    return ClientCommand.put(Bytes.of("k"), Bytes.of("v"), expiry).message();
  }
}

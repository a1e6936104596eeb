package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

final class InetAddressesTest {

  @Test
  void wildcardAddressIsNotUsedAsTheMachineAddress() throws Exception {
    assertThat(InetAddresses.isWildcard("0.0.0.0")).isTrue();
    assertThat(InetAddresses.isWildcard("::")).isTrue();
    assertThat(InetAddresses.isWildcard("127.0.0.1")).isFalse();

    String own = InetAddresses.ofThisMachine();
    assertThat(InetAddress.getByName(own).isAnyLocalAddress()).as(own).isFalse();
  }
}

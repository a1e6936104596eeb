package dengine.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class TestPortsTest {

  private final InetAddress loopback = InetAddress.getLoopbackAddress();

  @Test
  void aPortCanBeListenedOnButNotClaimedAgain() throws IOException {
    int port = TestPorts.port();

    new ServerSocket(port, 1, loopback).close();

    assertThat(port).isBetween(TestPorts.FIRST, TestPorts.LAST);
    assertThat(TestPorts.port()).isNotEqualTo(port);
    assertThatThrownBy(() -> new DatagramSocket(port, loopback).close())
        .isInstanceOf(BindException.class);
  }
}

package dengine.bench.peers.nodes;

import dengine.fixtures.TestPorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;

/// The only address on which nodes listen, and ports that are free on it.
final class Loopback {

  static final String HOST = "127.0.0.1";

  private Loopback() {}

  static List<Integer> freeTcpPorts(int count) {
    return Stream.generate(TestPorts::port).limit(count).toList();
  }

  static List<Integer> freeUdpPorts(int count) {
    return Stream.generate(TestPorts::udpPort).limit(count).toList();
  }

  static String address(int port) {
    return HOST + ":" + port;
  }

  static InetSocketAddress socket(int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(HOST), port);
  }
}

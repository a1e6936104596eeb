package dengine.bench.peers.nodes;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;

/// The only address on which nodes listen, and ports that are free on it.
final class Loopback {

  static final String HOST = "127.0.0.1";

  @FunctionalInterface
  private interface Protocol {
    NetworkChannel open() throws IOException;
  }

  private Loopback() {}

  static List<Integer> freeTcpPorts(int count) throws IOException {
    return freePorts(count, ServerSocketChannel::open);
  }

  static List<Integer> freeUdpPorts(int count) throws IOException {
    return freePorts(count, DatagramChannel::open);
  }

  static String address(int port) {
    return HOST + ":" + port;
  }

  static InetSocketAddress socket(int port) {
    return new InetSocketAddress(InetAddress.ofLiteral(HOST), port);
  }

  /// Holds each port until all are found, so that none comes twice.
  private static List<Integer> freePorts(int count, Protocol protocol) throws IOException {
    List<NetworkChannel> held = new ArrayList<>();
    List<Integer> ports = new ArrayList<>();
    try {
      while (ports.size() < count) {
        held.add(protocol.open());
        NetworkChannel bound = held.getLast().bind(socket(0));
        ports.add(((InetSocketAddress) bound.getLocalAddress()).getPort());
      }
      return ports;
    } finally {
      for (NetworkChannel channel : held) {
        channel.close();
      }
    }
  }
}

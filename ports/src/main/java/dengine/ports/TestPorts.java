package dengine.ports;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/// Ports on loopback that stay free until the test that asked for them listens, also between a stop
/// and the next start.
///
/// A port that the system has chosen does not: it gives the same numbers to every other listener on
/// port 0 and to outgoing connections. These lie below that range, which begins at 32768 on Linux
/// and at 49152 elsewhere. Tests in other processes keep away because this one holds the UDP port
/// of the same number as long as it lives.
public final class TestPorts {

  static final int FIRST = 12_000;
  static final int LAST = 19_999;

  /// Kept, because a socket that is collected is closed.
  private static final List<DatagramSocket> CLAIMS = new ArrayList<>();

  private static int next = FIRST;

  private TestPorts() {}

  /// `127.0.0.1:` and a [#port].
  public static String address() {
    return "127.0.0.1:" + port();
  }

  /// A port that no other call has returned, in this process or in another one that still runs.
  public static synchronized int port() {
    while (next <= LAST) {
      int port = next++;
      if (claim(port) && isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("all ports from " + FIRST + " to " + LAST + " are taken");
  }

  private static boolean claim(int port) {
    try {
      return CLAIMS.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
    } catch (IOException taken) {
      return false;
    }
  }

  private static boolean isFree(int port) {
    try {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}

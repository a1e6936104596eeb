package dengine.cli.dev;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/// Finds free ports of the loopback address. All of them stay bound until [#close], otherwise the
/// operating system could return the same port twice.
final class FreePorts implements AutoCloseable {

  private final List<ServerSocket> held = new ArrayList<>();

  /// Reserves a port.
  ///
  /// @param wanted the preferred port; if it is 0 or in use, any free one is taken
  int take(int wanted) throws IOException {
    ServerSocket socket;
    try {
      socket = listen(wanted);
    } catch (IOException taken) {
      socket = listen(0);
    }
    held.add(socket);
    return socket.getLocalPort();
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  @Override
  public void close() throws IOException {
    for (ServerSocket socket : held) {
      socket.close();
    }
  }
}

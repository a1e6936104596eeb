package dengine.client.connection;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Checks and resolves `host:port`. Names are looked up at every attempt, because a node may return
/// at another address, and on a separate thread, because a lookup can take many seconds. gRPC's own
/// resolver would log a warning with a stack trace for every attempt.
public final class ServerAddress {

  private ServerAddress() {}

  /// Whether this text is `host:port` with a valid port.
  public static boolean isAddress(String text) {
    return problem(text).isEmpty();
  }

  /// Addresses as people write them in one text: between commas, semicolons, spaces or line ends.
  public static List<String> split(String text) {
    return Stream.of(text.split("[,;\\s]+")).filter(part -> !part.isEmpty()).toList();
  }

  /// Why this text is not an address of a server, and how to write one; empty if it is.
  public static Optional<String> problem(String text) {
    int scheme = text.indexOf("://");
    if (scheme >= 0) {
      return Optional.of(
          "leave out \"" + text.substring(0, scheme + 3) + "\" and write only host:port");
    }
    int colon = text.lastIndexOf(':');
    if (colon < 0) {
      return Optional.of("the port is missing, write host:port");
    }
    String host = text.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    if (host.isEmpty() || host.chars().anyMatch(c -> Character.isWhitespace(c) || c == '/')) {
      return Optional.of("\"" + host + "\" is not a valid host name, write host:port");
    }
    if (!bracketed && host.indexOf(':') >= 0) {
      return Optional.of("an IPv6 address needs brackets, write [address]:port");
    }
    try {
      int port = Integer.parseInt(text.substring(colon + 1));
      return port >= 1 && port <= 0xffff
          ? Optional.empty()
          : Optional.of("the port must be from 1 to 65535");
    } catch (NumberFormatException e) {
      return Optional.of("the port is not a number, write host:port");
    }
  }

  /// Looks up the address.
  ///
  /// @param address `host:port`, IPv6 as `[address]:port`
  /// @param attempt number of the attempt: successive attempts use a name's addresses in turn
  /// @param found called with the address, on any thread
  /// @param failed called with the reason if there is none, on any thread
  static void resolve(
      String address, int attempt, Consumer<InetSocketAddress> found, Consumer<String> failed) {
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon);
    int port = Integer.parseInt(address.substring(colon + 1));
    Runnable lookup =
        () -> {
          try {
            InetAddress[] all = InetAddress.getAllByName(host);
            found.accept(new InetSocketAddress(all[Math.floorMod(attempt, all.length)], port));
          } catch (UnknownHostException e) {
            failed.accept("no such host: " + host);
          }
        };
    if (NetUtil.isValidIpV4Address(host) || host.startsWith("[")) {
      lookup.run();
    } else {
      Thread thread = new Thread(lookup, "dengine-lookup");
      thread.setDaemon(true);
      thread.start();
    }
  }
}

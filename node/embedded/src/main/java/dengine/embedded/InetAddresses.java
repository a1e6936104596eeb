package dengine.embedded;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Comparator;
import java.util.Set;

/// The network addresses of this machine.
final class InetAddresses {

  private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

  private InetAddresses() {}

  /// Whether a host stands for every interface.
  static boolean isWildcard(String host) {
    return WILDCARDS.contains(host);
  }

  /// An address at which other machines probably reach this one: of an interface that is up, IPv4
  /// before IPv6; the loopback address if there is no other.
  static String ofThisMachine() {
    try {
      return NetworkInterface.networkInterfaces()
          .filter(InetAddresses::isUp)
          .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
          .min(Comparator.comparing(address -> !(address instanceof Inet4Address)))
          .orElseGet(InetAddress::getLoopbackAddress)
          .getHostAddress();
    } catch (SocketException e) {
      return InetAddress.getLoopbackAddress().getHostAddress();
    }
  }

  private static boolean isUp(NetworkInterface network) {
    try {
      return network.isUp() && !network.isLoopback() && !network.isVirtual();
    } catch (SocketException e) {
      return false;
    }
  }
}

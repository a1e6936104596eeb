package dengine.recipes;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Identifies a process across machines.
///
/// @param host the host name, which on Kubernetes is the name of the pod
/// @param pid the process id on that host
public record ProcessId(String host, long pid) {
  private static final Pattern IN_KEY = Pattern.compile("/(\\d{1,18})@([\\w.-]+):[^/]*$");

  /// Looks the host name up once, on first use.
  private static final class Current {
    static final ProcessId ID =
        new ProcessId(hostName().replaceAll("[^\\w.-]", "_"), ProcessHandle.current().pid());
  }

  /// This process.
  public static ProcessId current() {
    return Current.ID;
  }

  /// Returns `pid@host`.
  @Override
  public String toString() {
    return pid + "@" + host;
  }

  /// What the last segment of a contender's key starts with. The value belongs to the application.
  String keyPrefix() {
    return this + ":";
  }

  static Optional<ProcessId> inKey(String key) {
    Matcher found = IN_KEY.matcher(key);
    return found.find()
        ? Optional.of(new ProcessId(found.group(2), Long.parseLong(found.group(1))))
        : Optional.empty();
  }

  /// Asks the kernel where possible, because Java also resolves the name, which can hang or fail.
  private static String hostName() {
    Path kernel = Path.of("/proc/sys/kernel/hostname");
    try {
      return Files.isReadable(kernel)
          ? Files.readAllLines(kernel).stream().findFirst().orElse("unknown")
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException unavailable) {
      return "unknown";
    }
  }
}

package dengine.client.watch;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Decides when a watch cannot resume: remembers which servers have compacted the history that it
/// needs, and which do not respond.
final class CompactedServers {

  /// A server that has failed to respond this many times is ignored: otherwise the application
  /// would never learn that its watch cannot continue.
  private static final int MAX_MISSED_RESPONSES = 3;

  private final Set<String> addresses = new HashSet<>();
  private final Map<String, Integer> missedResponses = new HashMap<>();
  private long oldest;
  private String message = "";

  /// A server has compacted the history.
  ///
  /// @param itsOldest the oldest revision that it has
  /// @param why its message
  void compacted(String address, long itsOldest, String why) {
    if (addresses.isEmpty()) {
      missedResponses.clear(); // after an outage, the other servers may be back too
    }
    if (addresses.isEmpty() || itsOldest <= oldest) {
      oldest = itsOldest;
      message = why;
    }
    addresses.add(address);
  }

  /// A server did not respond.
  void noResponse(String address) {
    missedResponses.merge(address, 1, Integer::sum);
  }

  /// Whether any server has compacted the history.
  boolean isAnyCompacted() {
    return !addresses.isEmpty();
  }

  /// Whether a server has compacted the history, and no other is worth waiting for.
  boolean isNoneLeft(List<String> servers) {
    return !addresses.isEmpty()
        && servers.stream()
            .allMatch(
                server ->
                    addresses.contains(server)
                        || missedResponses.getOrDefault(server, 0) >= MAX_MISSED_RESPONSES);
  }

  /// The oldest revision that any server has.
  long oldest() {
    return oldest;
  }

  /// The message of the server with that revision.
  String message() {
    return message;
  }

  /// A server has the history.
  void clear() {
    addresses.clear();
    missedResponses.clear();
  }
}

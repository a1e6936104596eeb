package dengine.recipes;

import dengine.api.Client;
import dengine.api.KeyValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// A holder or waiter of a [DistributedLock], or a leader or candidate of a [LeaderElection].
///
/// Listings are for diagnosis. They are out of date as soon as they return.
///
/// @param name the name of the lock or election
/// @param position 0 for the holder or leader, 1 for the next in line, and so on
/// @param process as the contender reported it; empty for older clients and for etcd's
/// @param entry the contender's key, whose create revision is the fencing token
public record Contender(String name, int position, Optional<ProcessId> process, KeyValue entry) {
  /// The prefix of the keys of all locks.
  public static final String LOCKS = "/locks/";

  /// The prefix of the keys of all elections.
  public static final String ELECTIONS = "/elections/";

  /// Lists the contenders for all locks or elections, ordered by name and position.
  ///
  /// @param root [#LOCKS] or [#ELECTIONS]
  public static List<Contender> list(Client client, String root) {
    return of(root, Pages.entries(client, root));
  }

  /// Lists the contenders for one lock or election. Needs permission to read its keys only.
  ///
  /// @param root [#LOCKS] or [#ELECTIONS]
  public static List<Contender> list(Client client, String root, String name) {
    return of(root, Pages.entries(client, root + RecipeKeys.segment(name) + "/"));
  }

  /// Finds the contenders among entries that were already read, ordered by name and position.
  ///
  /// @param root [#LOCKS] or [#ELECTIONS]
  /// @param entries must have all keys of a lock or none; unrelated keys are ignored
  public static List<Contender> of(String root, Collection<KeyValue> entries) {
    Map<String, List<KeyValue>> lines = new TreeMap<>();
    for (KeyValue entry : entries) {
      String key = entry.key().text();
      int end = key.indexOf('/', root.length());
      if (key.startsWith(root) && end > root.length()) {
        String segment = key.substring(root.length(), end);
        lines.computeIfAbsent(segment, unused -> new ArrayList<>()).add(entry);
      }
    }
    List<Contender> contenders = new ArrayList<>();
    lines.forEach(
        (segment, line) -> {
          line.sort(Comparator.comparingLong(KeyValue::createRevision));
          for (int position = 0; position < line.size(); position++) {
            KeyValue entry = line.get(position);
            Optional<ProcessId> process = ProcessId.inKey(entry.key().text());
            contenders.add(new Contender(RecipeKeys.name(segment), position, process, entry));
          }
        });
    return List.copyOf(contenders);
  }

  /// Whether this contender holds the lock or leads.
  public boolean holds() {
    return position == 0;
  }
}

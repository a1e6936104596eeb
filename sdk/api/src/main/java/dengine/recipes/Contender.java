package dengine.recipes;

import dengine.api.Client;
import dengine.api.KeyValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
    Map<String, List<Contender>> queues = new TreeMap<>();
    entries.forEach(entry -> queues.putIfAbsent(queueOf(entry.key().text()), new ArrayList<>()));
    Map<String, Integer> ahead = new HashMap<>();
    for (KeyValue entry :
        entries.stream().sorted(Comparator.comparingLong(KeyValue::createRevision)).toList()) {
      String key = entry.key().text();
      String queue = queueOf(key);
      if (key.startsWith(root) && queue.length() > root.length()) {
        String name = RecipeKeys.name(queue.substring(root.length()));
        Objects.requireNonNull(queues.get(queue))
            .add(new Contender(name, ahead.getOrDefault(queue, 0), ProcessId.inKey(key), entry));
        // With etcd's clients, a contender for the lock a/b also blocks the lock a.
        for (; queue.length() > root.length(); queue = queueOf(queue)) {
          if (queues.containsKey(queue)) {
            ahead.merge(queue, 1, Integer::sum);
          }
        }
      }
    }
    return queues.values().stream().flatMap(List::stream).toList();
  }

  private static String queueOf(String key) {
    return key.substring(0, Math.max(0, key.lastIndexOf('/')));
  }

  /// Whether this contender holds the lock or leads.
  public boolean holds() {
    return position == 0;
  }
}

package dengine.etcd;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.service.CoalescingTask;
import dengine.kv.KeyValueStore;
import dengine.kv.VersionHistory;
import dengine.kv.VersionHistory.Change;
import dengine.proto.etcd.Event;
import dengine.proto.etcd.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Delivers changes to all watches of etcd's clients, all of a revision together. It reads them
/// from the store's history, which also knows what a record was at that revision, and before.
///
/// Watches that have all changes so far are found by key. Those that are behind, because they began
/// in the past or their clients read slowly, follow the history by themselves until they have
/// caught up, or until it no longer has what they need next.
///
/// One task at a time does all the work; only it touches the watches.
final class WatchHub {

  /// Changes that one watch that is behind looks at before the others have their turn.
  private static final int MOST_AT_A_TIME = 10_000;

  /// A watch that is behind gets further revisions in one response until it has this many bytes.
  private static final int BATCH_BYTES = 64 << 10;

  /// Most bytes of all watches together.
  private static final long MOST_BYTES = Runtime.getRuntime().maxMemory() / 16;

  /// What a watch takes beside its keys.
  private static final int WATCH_BYTES = 500;

  private static final System.Logger LOGGER = System.getLogger(WatchHub.class.getName());

  private final KeyValueStore store;
  private final VersionHistory history;
  private final CoalescingTask round;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  // These belong to the task.
  private final Map<Bytes, Set<EtcdWatch>> ofKeys = new HashMap<>();
  private final Set<EtcdWatch> ofRanges = new LinkedHashSet<>();
  private final Set<EtcdWatch> behind = new LinkedHashSet<>();
  private int synced;
  private long bytes;

  /// The last change that all synced watches have; null while there are none.
  private @Nullable Change position;

  private long revision;
  private int generation;

  /// @param executor runs the task, which may wait for the store's disk
  WatchHub(KeyValueStore store, Executor executor) {
    this.store = store;
    this.history = store.history();
    this.round = new CoalescingTask(executor, this::round);
    history.whenPublished(this::wakeForChanges);
  }

  private void wakeForChanges() {
    if (watches > 0) {
      round.request();
    }
  }

  /// Number of watches. Written by the task.
  private volatile int watches;

  /// Has the hub look again: a client has read what was sent.
  void wake() {
    round.request();
  }

  /// Runs something between deliveries, when the hub has delivered all changes up to a revision.
  void run(Runnable task) {
    tasks.add(task);
    round.request();
  }

  /// The revision up to which synced watches have all changes. For the task.
  long revision() {
    return revision;
  }

  /// Whether there is memory for another watch. For the task.
  boolean hasRoomFor(KeyRange keys) {
    return bytes + bytesOf(keys) <= MOST_BYTES;
  }

  private static long bytesOf(KeyRange keys) {
    return (long) WATCH_BYTES + keys.from().length() + keys.to().map(Bytes::length).orElse(0);
  }

  /// Begins a watch. For the task.
  ///
  /// @param from first revision whose changes it gets; 0 for the next one
  /// @throws CompactedException if the history does not reach back so far
  void add(EtcdWatch watch, long from) {
    watch.from = from == 0 ? revision + 1 : from;
    if (watch.from <= revision) {
      watch.cursor = history.changeBefore(watch.from - 1);
      behind.add(watch);
    } else {
      sync(watch);
    }
    bytes += bytesOf(watch.keys);
    count();
  }

  private void sync(EtcdWatch watch) {
    if (position == null) {
      position = history.changeBefore(revision);
    }
    watch.cursor = null;
    synced++;
    if (watch.keys.isOneKey()) {
      ofKeys.computeIfAbsent(watch.keys.from(), _ -> new LinkedHashSet<>()).add(watch);
    } else {
      ofRanges.add(watch);
    }
  }

  /// Ends a watch. For the task.
  void remove(EtcdWatch watch) {
    bytes -= bytesOf(watch.keys);
    if (!behind.remove(watch)) {
      unsync(watch);
    }
    watch.cursor = null;
    count();
  }

  private void unsync(EtcdWatch watch) {
    boolean removed = ofRanges.remove(watch);
    Set<EtcdWatch> ofKey = ofKeys.get(watch.keys.from());
    if (!removed && ofKey != null) {
      removed = ofKey.remove(watch);
      if (ofKey.isEmpty()) {
        ofKeys.remove(watch.keys.from());
      }
    }
    if (removed) {
      synced--;
    }
    if (synced == 0) {
      position = null; // it would keep all later changes in memory
    }
  }

  private void count() {
    watches = synced + behind.size();
  }

  /// Whether a watch may be told that it has all changes so far. Not one that begins later, as
  /// after it came from a node that was ahead: its client would go back. For the task.
  boolean isSynced(EtcdWatch watch) {
    return watch.cursor == null && watch.from <= revision + 1;
  }

  private void round() {
    try {
      work();
    } catch (RuntimeException defect) {
      // The others must go on. Whoever misses something finds out by the revisions.
      LOGGER.log(System.Logger.Level.ERROR, "a round of watches failed", defect);
    }
  }

  private void work() {
    // Only those that came before the delivery: a new watch must not get what was written before.
    int due = tasks.size();
    deliver();
    for (int i = 0; i < due; i++) {
      tasks.remove().run();
    }
    for (EtcdWatch watch : List.copyOf(behind)) {
      catchUp(watch);
    }
    if (watches > 0 && history.published() > revision) {
      round.request(); // published before there was a watch to wake the task for
    }
  }

  /// Delivers all new changes to the synced watches.
  private void deliver() {
    // First, or it could be that of a snapshot which the next line has not seen.
    long upTo = history.published();
    if (history.generation() != generation) {
      // A snapshot has replaced the store: what lies in between is unknown.
      generation = history.generation();
      compactedAll(history.oldestChanges());
    }

    Change last = position;
    while (last != null) {
      Change next = last.next();
      if (next == null || next.revision() > upTo) {
        break;
      }
      Map<EtcdWatch, List<Event>> events = new LinkedHashMap<>();
      Change before = last;
      long at = next.revision();
      try {
        while (next != null && next.revision() == at) {
          collect(next, events);
          last = next;
          next = next.next();
        }
      } catch (CompactedException overtaken) {
        compactedAll(overtaken.oldestRevision());
        break;
      }
      position = last;
      events.forEach(
          (watch, all) -> {
            if (watch.stream.isReady()) {
              watch.stream.send(watch, at, all);
            } else {
              unsync(watch);
              watch.from = at;
              watch.cursor = before;
              behind.add(watch);
            }
          });
      last = position;
    }
    revision = Math.max(revision, upTo);
  }

  private void compactedAll(long oldest) {
    List<EtcdWatch> all = new ArrayList<>(behind);
    all.addAll(ofRanges);
    ofKeys.values().forEach(all::addAll);
    for (EtcdWatch watch : all) {
      remove(watch);
      watch.stream.compacted(watch, oldest);
    }
  }

  private void collect(Change change, Map<EtcdWatch, List<Event>> events) {
    Change one = change;
    Event[] plain = new Event[1];
    for (EtcdWatch watch : ofKeys.getOrDefault(change.key(), Set.of())) {
      add(watch, one, plain, events);
    }
    for (EtcdWatch watch : ofRanges) {
      if (watch.keys.contains(change.key())) {
        add(watch, one, plain, events);
      }
    }
  }

  private void add(
      EtcdWatch watch, Change change, Event[] plain, Map<EtcdWatch, List<Event>> events) {
    if (change.revision() < watch.from) {
      return;
    }
    if (plain[0] == null) {
      plain[0] = event(store, change);
    }
    if (watch.wants(plain[0])) {
      events
          .computeIfAbsent(watch, _ -> new ArrayList<>())
          .add(watch.withPrevious ? withPrevious(plain[0], change) : plain[0]);
    }
  }

  /// What the change has made of the key.
  static Event event(KeyValueStore store, Change change) {
    VersionHistory history = store.history();
    Entry now = store.entry(change.key());
    if (now == null || now.keyValue().modRevision() != change.revision()) {
      // It has changed since, or was removed.
      Optional<Entry> then = history.find(change.key(), change.revision());
      now = then == null ? at(store, change) : then.orElse(null);
      if (now == null || now.keyValue().modRevision() != change.revision()) {
        // If the version is forgotten, the history has answered with a later one.
        history.require(change.revision());
      }
    }
    if (now != null) {
      return Event.newBuilder().setKv(KvMessages.record(now)).build();
    }
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(
            KeyValue.newBuilder()
                .setKey(ProtoValues.byteString(change.key()))
                .setModRevision(change.revision()))
        .build();
  }

  /// The key at the revision of the change, if it was not removed there. It may have expired since
  /// without being removed yet, so that it is neither in the present nor in the history.
  ///
  /// @throws CompactedException if that is forgotten
  private static @Nullable Entry at(KeyValueStore store, Change change) {
    RangeQuery query = RangeQuery.of(KeyRange.only(change.key())).at(change.revision());
    return store.query(query).entries().stream().findFirst().orElse(null);
  }

  private Event withPrevious(Event event, Change change) {
    Optional<Entry> before = history.before(change);
    if (before == null) {
      throw new CompactedException(change.revision(), history.oldestChanges());
    }
    return before.isEmpty()
        ? event
        : event.toBuilder().setPrevKv(KvMessages.record(before.get())).build();
  }

  /// Delivers changes of the past to a watch that is behind.
  private void catchUp(EtcdWatch watch) {
    try {
      // What comes next must still be known.
      history.requireChanges(watch.from);
      Change cursor = watch.cursor;
      if (cursor == null || !watch.stream.isReady()) {
        return;
      }
      if (sendBatch(watch, cursor)) {
        round.request();
      } else {
        sync(watch);
        behind.remove(watch);
        watch.stream.reportProgress();
      }
    } catch (CompactedException gone) {
      remove(watch);
      watch.stream.compacted(watch, gone.oldestRevision());
    }
  }

  /// Sends the whole revisions that follow a change, in one response.
  ///
  /// @return whether the watch is still behind
  private boolean sendBatch(EtcdWatch watch, Change cursor) {
    List<Event> events = new ArrayList<>();
    Change last = cursor;
    Change next = last.next();
    long size = 0;
    for (int looked = 0; next != null && next.revision() <= revision; looked++) {
      if (next.revision() > last.revision() && (looked > MOST_AT_A_TIME || size > BATCH_BYTES)) {
        break;
      }
      if (watch.keys.contains(next.key())) {
        Event event = event(store, next);
        if (watch.wants(event)) {
          events.add(watch.withPrevious ? withPrevious(event, next) : event);
          size += events.getLast().getSerializedSize();
        }
      }
      last = next;
      next = next.next();
    }
    boolean more = next != null && next.revision() <= revision;
    long reached = more ? last.revision() : revision;
    if (!events.isEmpty()) {
      watch.stream.send(watch, reached, events);
    }
    watch.cursor = last;
    watch.from = reached + 1;
    return more;
  }

  /// One watch of a client. All but its constants belongs to the hub's task.
  static final class EtcdWatch {
    final EtcdWatchStream stream;
    final long id;
    final KeyRange keys;
    final boolean withPrevious;
    final boolean withoutPuts;
    final boolean withoutDeletes;
    final boolean inFragments;
    final boolean withProgress;

    /// First revision whose changes it still has to get.
    private long from;

    /// The last change that it has looked at while it is behind; null while it is synced.
    private @Nullable Change cursor;

    EtcdWatch(
        EtcdWatchStream stream,
        long id,
        KeyRange keys,
        dengine.proto.etcd.WatchCreateRequest wish) {
      this.stream = stream;
      this.id = id;
      this.keys = keys;
      this.withPrevious = wish.getPrevKv();
      this.withoutPuts =
          wish.getFiltersList().contains(dengine.proto.etcd.WatchCreateRequest.FilterType.NOPUT);
      this.withoutDeletes =
          wish.getFiltersList().contains(dengine.proto.etcd.WatchCreateRequest.FilterType.NODELETE);
      this.inFragments = wish.getFragment();
      this.withProgress = wish.getProgressNotify();
    }

    boolean wants(Event event) {
      return event.getType() == Event.EventType.PUT ? !withoutPuts : !withoutDeletes;
    }
  }
}

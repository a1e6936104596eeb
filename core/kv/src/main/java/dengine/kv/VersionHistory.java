package dengine.kv;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.kv.lease.StoredDeadline;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The past of a store: what each change has replaced, for reads at earlier revisions. A key that
/// has not changed since a revision is read from the store itself.
///
/// Bounded by number, bytes and time of the cluster, whichever is reached first. Each node has its
/// own: it begins anew when the node restarts or installs a snapshot.
///
/// The thread that applies entries writes it; any thread reads, without waiting.
public final class VersionHistory {

  private static final int OVERHEAD_BYTES = 280;
  private static final int MARK_DISTANCE = 256;
  private static final long OFF = Long.MAX_VALUE;

  /// How much a history keeps.
  ///
  /// @param versions most replaced versions; 0 for no history
  /// @param bytes most bytes that they take
  /// @param millis how long they are kept, in milliseconds of cluster time
  public record Bounds(int versions, long bytes, long millis) {

    /// No history.
    public static final Bounds NONE = new Bounds(0, 0, 0);

    /// 100,000 versions, 64 MiB, one hour.
    public static final Bounds DEFAULT = new Bounds(100_000, 64L << 20, 3_600_000);

    public Bounds {
      if (versions < 0 || bytes < 0 || millis < 0) {
        throw new IllegalArgumentException(
            "versions = %d, bytes = %d, millis = %d, permitted: 0 or more"
                .formatted(versions, bytes, millis));
      }
    }
  }

  /// What was replaced.
  ///
  /// @param entry null where there was no such key
  /// @param deadline cluster time at which it expired; 0 or less if it did not by itself
  private record Version(@Nullable Entry entry, long deadline) {

    /// What readers saw of it at this time.
    Optional<Entry> at(long time) {
      return StoredDeadline.hasExpired(deadline, time)
          ? Optional.empty()
          : Optional.ofNullable(entry);
    }
  }

  /// A change of a key, and through it all later ones in the order of the log.
  public static final class Change {
    private final Bytes key;
    private final long revision;
    private final boolean hadKey;
    private volatile @Nullable Change next;

    /// Cluster time. For the applying thread.
    private long time;

    /// Null once it is forgotten: a slow reader that holds on to a change keeps no values alive.
    private volatile @Nullable Version replaced;

    // The neighbours among the changes of the same key.
    private volatile @Nullable Change earlier;
    private volatile @Nullable Change later;

    private Change(Bytes key, long revision, boolean hadKey) {
      this.hadKey = hadKey;
      this.key = key;
      this.revision = revision;
    }

    /// The key that was written or removed.
    public Bytes key() {
      return key;
    }

    /// Whether the key existed before.
    public boolean hadKey() {
      return hadKey;
    }

    /// When it was.
    public long revision() {
      return revision;
    }

    /// The next change; null if there is none yet. It may belong to a batch that readers do not see
    /// yet: look at [VersionHistory#published].
    public @Nullable Change next() {
      return next;
    }
  }

  private final Bounds bounds;

  /// The last change of each key. Not sorted: that would cost each write more than the store does.
  private final Map<Bytes, Change> newest = new ConcurrentHashMap<>();

  /// Cluster time of revisions at which expired keys were left: invisible, but not removed yet.
  private final ConcurrentSkipListMap<Long, Long> times = new ConcurrentSkipListMap<>();

  /// Some of the changes by their revisions, to begin a search at.
  private final ConcurrentSkipListMap<Long, Change> marks = new ConcurrentSkipListMap<>();

  private final AtomicInteger size = new AtomicInteger();
  private long bytes;
  private volatile boolean wanted;

  /// Whether changes are kept. For the applying thread.
  private boolean on;

  /// Revision of the last change that was not kept, or before which that is unknown; -1 before the
  /// first batch. For the applying thread.
  private long lastForgotten = -1;

  /// Least revision that can be read. Raised before versions are dropped.
  private volatile long floor = OFF;

  /// Least revision from which on all changes are kept: the floor or the next one.
  private volatile long oldestChanges = OFF;

  /// Greatest revision of a compaction that this history has seen.
  private volatile long compacted;

  /// A place in front of the oldest change that is kept, and the newest change.
  private volatile Change first = new Change(Bytes.EMPTY, 0, false);

  private volatile Change last = first;
  private volatile long published;
  private volatile int generation;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /// A history that keeps nothing until it is switched on.
  public VersionHistory(Bounds bounds) {
    this.bounds = bounds;
  }

  /// Begins to keep what the next batch replaces. Any thread.
  public void switchOn() {
    wanted = bounds.versions > 0;
  }

  /// A batch begins.
  ///
  /// @param revision of its first entry
  /// @param time of the entry before it
  public void begin(long revision, long time) {
    if (lastForgotten < 0) {
      lastForgotten = revision - 1;
    }
    if (wanted && !on) {
      on = true;
      oldestChanges = lastForgotten + 1;
      times.put(revision - 1, time);
      floor = revision - 1;
    }
  }

  /// Notes that something has changed while no changes are kept.
  public void forgotten(long revision) {
    lastForgotten = revision;
  }

  /// An entry is applied.
  ///
  /// @param leavesExpired whether keys may be left that have expired by its time
  public void end(long revision, long time, boolean leavesExpired) {
    if (on && leavesExpired) {
      times.put(revision, time);
    }
  }

  /// Whether changes are kept. For the applying thread.
  public boolean isOn() {
    return on;
  }

  /// Least revision that can be read; [Long#MAX_VALUE] while nothing is kept.
  public long floor() {
    return floor;
  }

  /// Number of versions that are kept. Any thread.
  public int size() {
    return size.get();
  }

  /// Notes a change, before readers see it.
  ///
  /// @param before what it replaces; null if there was no such key
  /// @param deadline cluster time at which that expires; 0 or less if it does not by itself
  public void changed(long revision, long time, Bytes key, @Nullable Entry before, long deadline) {
    if (key.length() == 0) {
      return; // the rules of access, which no reader may see
    }
    Change earlier = newest.get(key);
    if (earlier != null && earlier.revision == revision) {
      return; // changed twice at one revision, as when an expired key is written anew
    }
    Change change = new Change(earlier == null ? key : earlier.key, revision, before != null);
    change.time = time;
    change.replaced = new Version(before, deadline);
    change.earlier = earlier;
    if (earlier != null) {
      earlier.later = change;
    }
    newest.put(change.key, change);
    if (revision / MARK_DISTANCE != last.revision / MARK_DISTANCE) {
      marks.put(revision, change);
    }
    last.next = change;
    last = change;
    size.incrementAndGet();
    bytes += bytesOf(change);
    for (Change oldest = first.next;
        oldest != null
            && (size.get() > bounds.versions
                || bytes > bounds.bytes
                || oldest.time < time - bounds.millis);
        oldest = oldest.next) {
      drop(oldest);
    }
  }

  private static long bytesOf(Change change) {
    Version version = change.replaced;
    Entry entry = version == null ? null : version.entry;
    return (long) OVERHEAD_BYTES
        + change.key.length()
        + (entry == null ? 0 : entry.value().length());
  }

  private void drop(Change oldest) {
    oldestChanges = Math.max(oldestChanges, oldest.revision + 1);
    floor = Math.max(floor, oldest.revision);
    size.decrementAndGet();
    bytes -= bytesOf(oldest);
    oldest.replaced = null;
    Change later = oldest.later;
    if (later == null) {
      newest.remove(oldest.key);
    } else {
      later.earlier = null;
    }
    if (!times.isEmpty()) {
      times.headMap(floor).clear();
    }
    if (oldest.revision / MARK_DISTANCE != first.revision / MARK_DISTANCE) {
      marks.remove(oldest.revision);
    }
    first = oldest;
  }

  /// The batch is over, and visible to readers.
  ///
  /// @param revision of its last entry
  public void published(long revision) {
    published = revision;
    for (Runnable listener : listeners) {
      listener.run();
    }
  }

  /// The newest revision that readers see, as of the last batch.
  public long published() {
    return published;
  }

  /// Grows whenever a snapshot replaces the store: changes from before lead to none of the later.
  public int generation() {
    return generation;
  }

  /// Runs a task after each batch, on the thread that applied it. It must be quick.
  public void whenPublished(Runnable listener) {
    listeners.add(listener);
  }

  /// The last change at or before a revision, or a place in front of all that are kept: the changes
  /// after it are those after the revision.
  ///
  /// @throws CompactedException if changes after the revision may be missing
  public Change changeBefore(long revision) {
    Change found = lastUpTo(revision);
    requireChanges(revision + 1);
    return found;
  }

  private Change lastUpTo(long revision) {
    Map.Entry<Long, Change> mark = marks.floorEntry(revision);
    Change found = mark == null ? first : mark.getValue();
    for (Change next = found.next; next != null && next.revision <= revision; next = found.next) {
      found = next;
    }
    return found;
  }

  /// Least revision from which on all changes are kept.
  public long oldestChanges() {
    return oldestChanges;
  }

  /// Refuses to follow the changes from a revision on if some are forgotten.
  ///
  /// @throws CompactedException naming the least revision from which on all are kept
  public void requireChanges(long from) {
    long oldest = oldestChanges;
    if (oldest == OFF) {
      require(from);
    }
    if (from < oldest) {
      throw new CompactedException(from, oldest);
    }
  }

  /// Forgets what was before a revision, which itself can still be read, and its changes followed.
  /// For the applying thread.
  ///
  /// Revision 0 switches the history on instead: where one node is asked for the past, those who
  /// lose that node go on at another.
  public void compact(long revision) {
    if (revision == 0) {
      switchOn();
    }
    if (revision > compacted) {
      compacted = revision;
    }
    lastForgotten = Math.max(lastForgotten, revision - 1);
    for (Change oldest = first.next;
        oldest != null && oldest.revision < revision;
        oldest = oldest.next) {
      drop(oldest);
    }
    if (on) {
      oldestChanges = Math.max(oldestChanges, revision);
      floor = Math.max(floor, revision);
    }
  }

  /// The revision before which a client has asked to forget the past; 0 if none is known.
  public long compacted() {
    return compacted;
  }

  /// A snapshot has replaced the store. Those who follow the changes find out by [#generation].
  @SuppressWarnings("NonAtomicVolatileUpdate") // only the applying thread writes it
  public void restart(long revision, long time) {
    lastForgotten = revision;
    oldestChanges = on ? revision + 1 : OFF;
    floor = on ? revision : OFF;
    for (Change change = first; change != null; change = change.next) {
      change.replaced = null;
    }
    newest.clear();
    marks.clear();
    times.clear();
    times.put(revision, time);
    size.set(0);
    bytes = 0;
    first = new Change(Bytes.EMPTY, revision, false);
    last = first;
    generation++;
    published(revision);
  }

  /// Makes sure that a revision can be read.
  ///
  /// @throws CompactedException if it cannot
  public void require(long revision) {
    long least = floor;
    if (least == OFF) {
      throw new CompactedException(
          0,
          "this node keeps no history, so it can read the present revision only"
              + " (storage.history.enable)");
    }
    if (revision < least) {
      throw new CompactedException(
          least,
          "revision = " + revision + ", permitted: >= " + least + "; older versions are gone");
    }
  }

  /// The cluster time up to which keys had expired at a revision without being removed; 0 if none
  /// had: what was stored then was visible.
  public long expiredUntil(long revision) {
    return times.getOrDefault(revision, 0L);
  }

  /// What a change has replaced; empty if there was no such key, null if that is forgotten.
  @SuppressWarnings("NullableOptional") // null: not known; empty: no such key
  public @Nullable Optional<Entry> before(Change change) {
    Version version = change.replaced;
    return version == null ? null : Optional.ofNullable(version.entry);
  }

  /// What a change has made of its key, if that has changed again since; null if that is not known.
  @SuppressWarnings("NullableOptional") // null: not known; empty: no such key
  public @Nullable Optional<Entry> after(Change change) {
    Change later = change.later;
    Version version = later == null ? null : later.replaced;
    return version == null ? null : version.at(expiredUntil(change.revision));
  }

  /// What the keys of a range were at a revision, if they have changed since, up to a later one.
  /// Takes time for each change in between. Pin the present state first, and call [#require]
  /// afterwards.
  public NavigableMap<Bytes, Optional<Entry>> find(KeyRange keys, long revision, long upTo) {
    TreeMap<Bytes, Optional<Entry>> found = new TreeMap<>();
    long time = expiredUntil(revision);
    boolean one = keys.isOneKey();
    for (Change change = one ? firstAfter(keys.from(), revision) : lastUpTo(revision).next;
        change != null && change.revision <= upTo;
        change = one ? null : change.next) {
      Version version = change.replaced;
      if (version != null && keys.contains(change.key)) {
        found.putIfAbsent(change.key, version.at(time));
      }
    }
    return found;
  }

  private @Nullable Change firstAfter(Bytes key, long revision) {
    Change found = null;
    for (Change change = newest.get(key);
        change != null && change.revision > revision;
        change = change.earlier) {
      found = change;
    }
    return found;
  }
}

package dengine.kv.history;

import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The history of one state of a store. A snapshot replaces it together with the state.
///
/// The thread that applies entries writes it, and never waits for readers. Any thread may read.
/// The floor is raised before records are dropped, so a reader checks it again after reading.
public final class History {

  /// The floor of a history that is turned off.
  public static final long OFF = Long.MAX_VALUE;

  /// The index entries that each batch checks after a compaction, in addition to a multiple of
  /// those that it added. Removing them all at once could block the store for seconds.
  private static final int SWEPT_PER_BATCH = 256;

  private static final int SWEPT_PER_ADDED = 16;

  private static final long UNKNOWN = Long.MIN_VALUE;

  private final ChangeLog log;

  /// Whether the records were dropped to make space for those of a snapshot.
  private final boolean awaitsSnapshot;

  private volatile long floor = OFF;
  private volatile long oldestChanges = OFF;
  private volatile Compactions compactions = Compactions.NONE;
  private volatile long erased;
  private volatile long size;
  private volatile long bytes;

  // These belong to the thread that applies entries.
  private long totalChanges;
  private long totalBytes;

  /// The oldest record that counts toward the size, if there is one.
  private @Nullable Head head;

  /// The position of the next change.
  private long revision;

  private int ordinal;
  private long bytesOfRevision;
  private @Nullable LoggedChange latest;

  /// Whether the floor has moved since records were last dropped.
  private boolean hasGarbage;

  /// Where the sweep of the index continues; null if none is in progress.
  private @Nullable IndexEntry sweep;

  private long newestTime = UNKNOWN;
  private boolean wasCutWhileLoading;
  private boolean needsSweep;
  private int indexed;

  private record Head(long revision, long time, long earlierChanges, long earlierBytes) {
    Head(LoggedChange change) {
      this(change.revision(), change.time(), change.earlierChanges(), change.earlierBytes());
    }
  }

  /// An empty history that is turned off.
  public History(ChangeLog log) {
    this(log, false);
  }

  private History(ChangeLog log, boolean awaitsSnapshot) {
    this.log = log;
    this.awaitsSnapshot = awaitsSnapshot;
  }

  /// A placeholder for this history while a snapshot loads. It covers the same revisions, so that
  /// readers are told to retry instead of being told that their revision was compacted.
  public History withoutRecords() {
    History placeholder = new History(new MemoryChangeLog(), true);
    placeholder.open(header());
    return placeholder;
  }

  /// The records.
  ///
  /// @throws ClusterUnavailableException if this is a [placeholder][#withoutRecords]
  public ChangeLog log() {
    if (awaitsSnapshot) {
      throw new ClusterUnavailableException(
          "this node is installing a snapshot: use another node, or retry shortly");
    }
    return log;
  }

  public boolean isInMemory() {
    return log instanceof MemoryChangeLog;
  }

  public boolean isOn() {
    return floor != OFF;
  }

  /// The oldest revision that can be read; [#OFF] if none can.
  public long floor() {
    return floor;
  }

  /// The oldest revision from which on all changes are recorded; [#OFF] if none are.
  public long oldestChanges() {
    return oldestChanges;
  }

  public Compactions compactions() {
    return compactions;
  }

  /// The number of changes, as of the last batch.
  public long size() {
    return size;
  }

  /// Their size in bytes.
  public long bytes() {
    return bytes;
  }

  /// Checks that a revision can be read.
  ///
  /// @throws CompactedException if it cannot
  public void require(long wanted) {
    long oldest = floor;
    if (oldest == OFF) {
      throw new CompactedException(
          0,
          "this node keeps no history, so it can only read the current revision"
              + "; set storage.history.enable or call EngineConfig.withHistory");
    }
    if (wanted < oldest) {
      throw new CompactedException(
          oldest,
          "revision = "
              + wanted
              + ", permitted: >= "
              + oldest
              + "; older revisions are no longer in the history");
    }
  }

  /// Checks that all changes from a revision on are recorded.
  ///
  /// @throws CompactedException if they are not
  public void requireChanges(long from) {
    long oldest = oldestChanges;
    if (oldest == OFF) {
      require(from);
    }
    if (from < oldest) {
      throw new CompactedException(from, oldest);
    }
  }

  /// The cluster time of a revision at which expired keys awaited their removal, and otherwise 0.
  public long expiredUntil(long wanted) {
    LoggedChange found = log().first(Position.endOf(wanted));
    return found != null && found.revision() == wanted ? found.time() : 0;
  }

  /// Turns the history on. The store is at revision `from`.
  ///
  /// @param unchangedSince no key has changed from this revision up to `from`
  /// @param time of the revision `from`
  public void start(long from, long unchangedSince, long time) {
    recordTime(from, time);
    head = null;
    oldestChanges = unchangedSince;
    floor = from;
  }

  /// Turns the history off and removes its records.
  public void stop() {
    raise(OFF, OFF);
    collectGarbage();
  }

  /// Records a change before readers see it.
  ///
  /// @param write has the key and its new deadline
  /// @param maxBytes of one revision. The history starts again after one that takes more
  /// @return the bytes that this added
  public long record(
      LoggedChange.Kind kind,
      long at,
      long time,
      EncodedCommand write,
      StoredRecord replaced,
      long maxBytes) {
    if (at != revision) {
      revision = at;
      ordinal = 0;
      bytesOfRevision = 0;
    }
    if (bytesOfRevision > maxBytes) {
      dropThrough(at);
      return 0;
    }
    LoggedChange change = log.reserve(LoggedChange.size(write.keyLength, replaced));
    change.writeHeader(at, ordinal++, kind, time, totalChanges, totalBytes);
    change.writeContent(write, replaced);
    long added = append(change);
    bytesOfRevision += added;
    // A custom store may tell the watches first, which would pair each change with the one before.
    latest = kind == LoggedChange.Kind.UNKNOWN ? null : change;
    return added;
  }

  /// Records the time of a revision at which expired keys await their removal.
  public void recordTime(long at, long time) {
    LoggedChange mark = log.reserve(LoggedChange.HEADER_BYTES);
    mark.writeHeader(at, Integer.MAX_VALUE, LoggedChange.Kind.TIME, time, totalChanges, totalBytes);
    mark.writeContent(new EncodedCommand(), new StoredRecord());
    append(mark);
  }

  private long append(LoggedChange change) {
    log.append(change);
    if (change.isIndexed()) {
      log.addToIndex(new IndexEntry(change.key(), change.position()));
      indexed++;
    }
    if (head == null) {
      head = new Head(change);
    }
    if (change.kind() != LoggedChange.Kind.TIME) {
      newestTime = change.time();
    }
    long weight = change.weight();
    totalChanges = change.earlierChanges() + (change.kind() == LoggedChange.Kind.TIME ? 0 : 1);
    totalBytes = change.earlierBytes() + weight;
    return weight;
  }

  /// Returns the change that was just recorded, once. For the thread that applies entries.
  public @Nullable LoggedChange takeLatest() {
    LoggedChange change = latest;
    latest = null;
    return change;
  }

  /// Keeps new watches from replaying the changes before a revision from a node's memory, which
  /// they otherwise do while the history is off. For the one thread that is erasing.
  @SuppressWarnings("NonAtomicVolatileUpdate")
  public void markErased(long before) {
    erased = Math.max(erased, before);
  }

  /// See [#markErased]; 0 if nothing was erased.
  public long erasedBefore() {
    return erased;
  }

  public void setCompactions(Compactions decided) {
    compactions = decided;
  }

  /// Drops everything before a revision. The revision and its changes remain readable.
  public void dropBefore(long oldest) {
    raise(oldest, oldest);
  }

  /// Drops the changes up to and including a revision. The revision itself remains readable.
  public void dropThrough(long newest) {
    raise(newest, newest + 1);
  }

  private void raise(long newFloor, long newOldestChanges) {
    if (newFloor > floor || newOldestChanges > oldestChanges) {
      oldestChanges = Math.max(oldestChanges, newOldestChanges);
      floor = Math.max(floor, newFloor);
      hasGarbage = true;
    }
  }

  /// Frees what is below the floor and updates the size. Call it when the log has all records of
  /// the batch.
  public void collectGarbage() {
    latest = null;
    if (hasGarbage) {
      hasGarbage = false;
      needsSweep = !isInMemory();
      log.dropBefore(header().start());
      Position start = Position.startOf(Math.max(floor, oldestChanges));
      LoggedChange first = log.first(start, one -> one.keyLength() > 0 || one.revision() > floor);
      head = first == null ? null : new Head(first);
    }
    Head oldest = head;
    size = oldest == null ? 0 : totalChanges - oldest.earlierChanges;
    bytes = oldest == null ? 0 : totalBytes - oldest.earlierBytes;
    sweepIndex();
  }

  /// Removes some index entries of dropped changes from disk. Until then, readers skip them.
  private void sweepIndex() {
    IndexEntry from = sweep;
    if (from == null && needsSweep) {
      needsSweep = false;
      from = IndexEntry.FIRST;
    }
    long budget = SWEPT_PER_BATCH + (long) SWEPT_PER_ADDED * indexed;
    indexed = 0;
    if (from != null) {
      sweep = sweepIndex(from, budget);
    }
  }

  /// Checks a number of index entries, and removes those of dropped changes. For the writer.
  ///
  /// @return where to continue; null at the end of the index
  public @Nullable IndexEntry sweepIndex(IndexEntry from, long budget) {
    List<IndexEntry> entries = new ArrayList<>();
    log.scanIndex(from, null, entry -> entries.add(entry) && entries.size() < budget);
    for (IndexEntry entry : entries) {
      if (entry.position().revision() <= floor) {
        log.removeFromIndex(entry);
      }
    }
    return entries.size() < budget ? null : entries.getLast();
  }

  /// Whether the history is larger than this, or has a change from before a cluster time.
  public boolean exceeds(long maxChanges, long maxBytes, long minTime) {
    Head oldest = head;
    return oldest != null
        && (totalChanges - oldest.earlierChanges > maxChanges
            || totalBytes - oldest.earlierBytes > maxBytes
            || oldest.time < minTime);
  }

  /// The cluster time of the newest change, if there is any.
  ///
  /// @param newest the revision of the store
  public long newestTime(long newest) {
    if (newestTime == UNKNOWN) {
      // The history was opened from disk, and the log can only be read forwards.
      LoggedChange last =
          log.first(Position.startOf(cutFor(0, Long.MAX_VALUE, Long.MIN_VALUE, newest)));
      newestTime = last == null ? 0 : last.time();
    }
    return newestTime;
  }

  /// The lowest argument of [#dropThrough] after which [#exceeds] is false.
  ///
  /// @param newest the revision of the store
  public long cutFor(long maxChanges, long maxBytes, long minTime, long newest) {
    long low = head == null ? newest : head.revision;
    long high = newest;
    while (low < high) {
      long middle = (low + high) >>> 1;
      LoggedChange kept = log.first(Position.startOf(middle + 1));
      if (kept == null
          || (totalChanges - kept.earlierChanges() <= maxChanges
              && totalBytes - kept.earlierBytes() <= maxBytes
              && kept.time() >= minTime)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /// The header to store with the records. For the thread that applies entries.
  public HistoryHeader header() {
    return isOn()
        ? new HistoryHeader(compactions, floor, oldestChanges, totalChanges, totalBytes)
        : new HistoryHeader(compactions, OFF, OFF, 0, 0);
  }

  /// Continues a stored history. Its records are in the log already, or follow by [#load].
  public void open(HistoryHeader stored) {
    compactions = stored.compactions();
    oldestChanges = stored.oldestChanges();
    floor = stored.floor();
    totalChanges = stored.changes();
    totalBytes = stored.bytes();
    revision = -1;
    hasGarbage = true;
  }

  /// Appends a copy of a stored record.
  ///
  /// @param maxBytes the size above which the oldest records are dropped
  public void load(LoggedChange stored, long maxBytes) {
    LoggedChange copy = log.reserve(stored.size());
    System.arraycopy(stored.bytes(), stored.at(), copy.bytes(), copy.at(), stored.size());

    append(copy);
    if (revision >= 0
        && copy.revision() != revision
        && exceeds(Long.MAX_VALUE, maxBytes, Long.MIN_VALUE)) {
      dropThrough(cutFor(Long.MAX_VALUE, maxBytes - maxBytes / 8, Long.MIN_VALUE, revision));
      collectGarbage();
      wasCutWhileLoading = true;
    }
    revision = copy.revision();
  }

  /// Whether [#load] has dropped records.
  public boolean wasCutWhileLoading() {
    return wasCutWhileLoading;
  }
}

package dengine.engine.apply;

import dengine.engine.SnapshotOptions;
import dengine.raft.ClusterVersion;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/// The position of the state machine in the log, with the cluster time and the membership that a
/// snapshot taken there has to contain. Owned by the thread that runs the [Applier].
public final class AppliedState {

  private final SnapshotOptions options;
  private final AppliedBytes bytes;
  private Position position;
  private volatile long time;
  private Membership membership;
  private long membershipIndex;

  /// Kept apart from the membership, which a node may not know yet after a restored backup.
  private ClusterVersion version;

  /// @param position of the last applied entry; [Position#ORIGIN] if there is none
  /// @param time cluster time of that entry
  /// @param membership the last configuration at or before that entry
  /// @param membershipIndex index of that configuration in the log
  /// @param base index right before the log's first entry
  public AppliedState(
      Position position,
      long time,
      Membership membership,
      long membershipIndex,
      long base,
      SnapshotOptions options) {
    this.position = position;
    this.time = time;
    this.membership = membership;
    this.membershipIndex = membershipIndex;
    this.version = membership.version();
    this.options = options;
    this.bytes = new AppliedBytes(options.retainedLogBytes(), base, position.index());
  }

  long index() {
    return position.index();
  }

  /// Cluster time of the last applied entry.
  long time() {
    return time;
  }

  /// The cluster version after the last applied entry.
  ClusterVersion version() {
    return version;
  }

  /// The state includes an entry or a snapshot of this version.
  public void reach(ClusterVersion reached) {
    version = version.max(reached);
  }

  /// This process has applied entries of this size before the node started.
  public void countReplay(long size) {
    bytes.total += size;
  }

  /// Bytes of entries applied by this process.
  long totalBytes() {
    return bytes.total();
  }

  /// The state machine has applied these entries.
  void advance(List<Entry> entries) {
    long size = 0;
    for (Entry entry : entries) {
      size += entry.size();
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        membership = Membership.decode(entry.payload());
        membershipIndex = entry.index();
        reach(membership.version());
      }
    }
    Entry last = entries.getLast();
    position = last.position();
    time = last.time();
    bytes.add(last.index(), size);
  }

  /// The state machine has restored a snapshot.
  void install(SnapshotPoint point) {
    position = point.position();
    time = point.time();
    membership = point.membership();
    membershipIndex = point.membershipIndex();
    reach(membership.version());
    bytes.restart(position.index());
  }

  /// The cluster was bootstrapped with these members, as a new one or from a backup.
  void bootstrap(Membership initialMembers) {
    if (membershipIndex == 0) {
      membership = initialMembers;
    }
  }

  /// The position of a snapshot taken now. Empty if nothing is applied yet, or if there is no
  /// configuration: a joining node knows none before it has applied the one that names it.
  public Optional<SnapshotPoint> point() {
    if (position.index() == 0 || membership.equals(Membership.NONE)) {
      return Optional.empty();
    }
    return Optional.of(
        new SnapshotPoint(position, time, membership.withVersion(version), membershipIndex));
  }

  /// The first entry that the log has to keep after a snapshot taken now, for a limit in bytes
  /// that is at most the configured one. Any thread may use the result.
  LongUnaryOperator keepFrom() {
    long end = position.index() + 1;
    long byEntries = end - Math.min(end - 1, options.retainedLogEntries());
    LongUnaryOperator byBytes = bytes.firstWithin();
    return maxBytes -> Math.max(byEntries, byBytes.applyAsLong(maxBytes));
  }

  /// Sizes of the newest applied entries, summed over coarse ranges of indexes: enough to decide
  /// how far back the log may reach within its limit of bytes.
  private static final class AppliedBytes {

    /// Number of ranges that the limit is divided into.
    private static final int RANGES = 64;

    private record Range(long first, long last, long bytes) {}

    private final long limit;
    private final long grain;

    /// Newest first. Together, all but the oldest hold less than the limit.
    private final ArrayDeque<Range> ranges = new ArrayDeque<>();

    private long rangesBytes;
    private long openFirst;
    private long openBytes;
    private long last;
    private long total;

    /// @param limit the maximum number of bytes that the log keeps; at least 0
    /// @param base index right before the log's first entry. The sizes of the entries from there to
    ///     `applied` are unknown. They count as the limit, spread evenly: the node kept at most
    ///     that many bytes before its restart, and a node that restarts often must not keep more
    ///     each time
    /// @param applied index of the last entry applied before the start
    AppliedBytes(long limit, long base, long applied) {
      this.limit = limit;
      this.grain = Math.max(1, limit / RANGES);
      restart(applied);
      if (applied > base) {
        ranges.add(new Range(base + 1, applied, limit));
        rangesBytes = limit;
      }
    }

    /// Bytes of entries applied by this process.
    long total() {
      return total;
    }

    /// Adds the next entries, up to this index.
    void add(long index, long bytes) {
      last = index;
      total += bytes;
      openBytes += bytes;
      if (openBytes >= grain) {
        ranges.addFirst(new Range(openFirst, last, openBytes));
        rangesBytes += openBytes;
        openFirst = last + 1;
        openBytes = 0;
        while (rangesBytes - ranges.getLast().bytes >= limit && ranges.size() > 1) {
          rangesBytes -= ranges.removeLast().bytes;
        }
      }
    }

    /// The log now begins right after this index.
    void restart(long index) {
      ranges.clear();
      rangesBytes = 0;
      openFirst = index + 1;
      openBytes = 0;
      last = index;
    }

    /// The first of the newest entries that together have about a given number of bytes; one after
    /// the last if none fits. Later entries do not change the result.
    LongUnaryOperator firstWithin() {
      List<Range> newestFirst = new ArrayList<>(ranges);
      newestFirst.addFirst(new Range(openFirst, last, openBytes));
      return maxBytes -> {
        long left = maxBytes;
        for (Range range : newestFirst) {
          if (range.bytes > left) {
            long count = range.last - range.first + 1;
            return range.last + 1 - (long) (count * ((double) left / range.bytes));
          }
          left -= range.bytes;
        }
        return newestFirst.getLast().first;
      };
    }
  }
}

package dengine.tables.runner;

import dengine.kv.rows.RowBatch.Write;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// Divides the quota among the services of one node. A runner claims the space for the rows,
/// timers, events, result and idempotency key of each call before the call takes effect.
/// Thread-safe.
///
/// Ordinary calls must fit into the quota. A *reserve* lies above it, so that it takes nothing from
/// the application, and is there in a cluster that is already full. Events that no consumer needs
/// are *spare*: they take at most half of what the data leaves free.
public final class SpaceAccount {

  /// How much of the reserve a call may use. Work moves from lower ranks to higher ones, so a stage
  /// cannot use up the space that the next one needs.
  enum Rank {
    /// A command that adds rows or timers.
    ORDINARY(0),
    /// A command that adds no rows, but events.
    PUBLISHING(1),
    /// A timer or a consumer's command that adds rows, or a command that also changes a row and
    /// sets a timer, as when a worker records its lease on a job.
    ADDING(2),
    /// A command that only enlarges rows, or that replaces some with more.
    CHANGING(3),
    /// A command that changes or moves rows and sets a timer, as when a worker takes a job.
    CLAIMING(4),
    /// A timer or a consumer's command that adds no rows.
    DRAINING(6),
    /// It removes rows or timers, and adds no more than it removes.
    REMOVING(8);

    private final int eighths;

    Rank(int eighths) {
      this.eighths = eighths;
    }

    /// Whether such calls lead to removals, and add no rows themselves.
    boolean worksOffBacklog() {
      return eighths >= CLAIMING.eighths;
    }
  }

  /// What one call adds to the store.
  ///
  /// @param data what stays until a later call removes it; may be negative
  /// @param events those that a consumer needs
  /// @param passing what has a limit of its own, such as a result
  record Claim(
      Rank rank,
      boolean isOfConsumer,
      long data,
      long events,
      long passing,
      Collection<Write> writes) {

    long needed() {
      return data + events;
    }

    long bytes() {
      return Math.max(0, needed()) + passing;
    }
  }

  /// Stands for no limit in sums.
  private static final long UNLIMITED = 1L << 60;

  /// The bytes of the calls that no store has applied yet.
  private final AtomicLong claimed = new AtomicLong();

  /// The bytes of the events that a consumer still needs.
  private final AtomicLong unconsumed = new AtomicLong();

  private final Overdrafts overdrafts = new Overdrafts();
  private final AtomicLong spare = new AtomicLong();
  private final AtomicInteger feeds = new AtomicInteger();
  private final AtomicInteger runners = new AtomicInteger();

  /// Opens the share of a runner that has taken over.
  Share open(RunnerHost host, long standardFeedBytes) {
    runners.incrementAndGet();
    return new Share(host, standardFeedBytes);
  }

  /// What one [Epoch] has in the account. Owned by its runner, except for [#mustGiveWay].
  final class Share {
    private static final long MAX_RESULT_BYTES = 16 << 20;

    private final RunnerHost host;
    private final long standardFeedBytes;
    private long ownClaims;
    private volatile long ownSpare;
    private volatile long feedBytes;

    /// The part of the feed that a consumer needs.
    private long ownUnconsumed;

    /// What calls have freed, but have filled again with events for a jammed feed. It repays no
    /// overdraft until the jam ends, or taking a job and giving it back could repeat without limit.
    private long withheld;

    private Share(RunnerHost host, long standardFeedBytes) {
      this.host = host;
      this.standardFeedBytes = standardFeedBytes;
    }

    long limitBytes() {
      return Math.min(UNLIMITED, host.capacity().limitBytes());
    }

    private long freeBytes() {
      return Math.min(UNLIMITED, host.freeBytes());
    }

    /// Whether the data would exceed the quota even if all consumers had caught up.
    boolean dataIsOverQuota() {
      return claimed.get() - unconsumed.get() > freeBytes();
    }

    /// By how much the data may still grow, once the spare events have made way.
    long room() {
      long claims = claimed.get(); // first, or a batch that is applied meanwhile would be missed
      return freeBytes() + spare.get() - claims;
    }

    /// Whether a build may add so many bytes. It leaves the commands as much as it has taken, up to
    /// 1/32 of the quota.
    ///
    /// @param total the size of the index with those bytes
    boolean hasRoomForIndex(long bytes, long total) {
      long left = room() - bytes;
      return bytes <= 0 || left >= Math.min(total, limitBytes() / 32);
    }

    /// Whether this service's idempotency keys may grow to this size. Keys can exceed the quota, so
    /// once the store is a whole share above it, all services have to divide one share.
    ///
    /// @param freesSpace whether the command frees more than its key takes
    boolean mayKeepKeys(long bytes, boolean freesSpace) {
      long share = limitBytes() / IdempotencyRows.QUOTA_SHARE;
      return bytes <= share / runners.get()
          || ((freesSpace || bytes <= share) && claimed.get() - freeBytes() <= share);
    }

    /// Claims a call's space until it is [#release]d, and returns whether there is enough.
    ///
    /// @param type supplies the name of the call's record
    boolean claim(Claim call, Supplier<String> type) {
      // Before the store's size, so that a batch that is being applied is never left out of both.
      long pending = claimed.addAndGet(call.bytes()) - call.passing;
      if (call.needed() > 0 && !fits(call, pending, type)) {
        claimed.addAndGet(-call.bytes());
        return false;
      }
      if (call.data < 0) {
        long refilled = call.events > 0 && isJammed() ? Math.min(call.events, -call.data) : 0;
        withheld += refilled;
        overdrafts.noteRemovals(this, call.writes);
        overdrafts.repay(-call.data - refilled);
      }
      ownClaims += call.bytes();
      return true;
    }

    private boolean isJammed() {
      return ownUnconsumed > FeedRows.JAMMED * maxFeedBytes();
    }

    private boolean fits(Claim call, long pending, Supplier<String> type) {
      long missing = pending - freeBytes();
      if (missing <= 0) {
        overdrafts.repay(UNLIMITED);
        return true;
      }
      long reserve = host.reserveBytes();
      long allowed = Math.min(spare.get(), reserve) + reserve / 8 * call.rank.eighths;
      // A consumer frees the space of the waiting events by going on, unless it multiplies them.
      long waiting = unconsumed.get();
      if (missing <= allowed + (call.isOfConsumer ? Math.min(waiting, 2 * reserve) : 0)) {
        return true;
      }
      // Events only take their space for good behind a consumer that is stuck.
      boolean eventsFit =
          call.events == 0
              || ownUnconsumed + ownClaims <= reserve / 8
              || (call.isOfConsumer && waiting <= 2 * reserve);
      if (!eventsFit || call.rank == Rank.ORDINARY) {
        return false;
      }
      return call.data <= 0
          || overdrafts.draw(new Overdrafts.Debtor(this, type.get()), call, reserve / 64);
    }

    /// The store has applied a batch with these claims.
    void release(long bytes) {
      ownClaims -= bytes;
      claimed.addAndGet(-bytes);
    }

    /// The size beyond which a feed is full, if a consumer needs its events.
    long maxFeedBytes() {
      return Math.min(standardFeedBytes, limitBytes() / 8);
    }

    /// The size down to which events are dropped, unless a consumer needs them.
    long keptFeedBytes() {
      long room = Math.max(limitBytes() / 256, (freeBytes() + spare.get()) / 2);
      return Math.min(maxFeedBytes() / 2, room / Math.max(1, feeds.get()));
    }

    /// The size down to which the results of callers are dropped.
    long keptResultBytes() {
      long room = Math.clamp(freeBytes(), limitBytes() / 256, limitBytes() / 8);
      return Math.min(MAX_RESULT_BYTES, room / Math.max(2, runners.get()));
    }

    /// Takes the size of the feed.
    ///
    /// @param unneeded the part of it that no consumer needs
    void feedHas(long bytes, long unneeded) {
      if ((bytes > 0) != (feedBytes > 0)) {
        feeds.addAndGet(bytes > 0 ? 1 : -1);
      }
      long kept = limitBytes() / 256 / Math.max(1, feeds.get());
      long next = Math.clamp(bytes - kept, 0, unneeded);
      spare.addAndGet(next - ownSpare);
      ownSpare = next;
      unconsumed.addAndGet(bytes - unneeded - ownUnconsumed);
      ownUnconsumed = bytes - unneeded;
      feedBytes = bytes;
      if (withheld > 0 && !isJammed()) {
        overdrafts.repay(withheld);
        withheld = 0;
      }
    }

    /// Whether data needs the space of this service's spare events. Any thread.
    boolean mustGiveWay() {
      if (ownSpare == 0) {
        return false;
      }
      long kept = keptFeedBytes();
      return feedBytes > kept && kept < maxFeedBytes() / 2;
    }

    void close() {
      release(ownClaims);
      overdrafts.forget(this);
      unconsumed.addAndGet(-ownUnconsumed);
      spare.addAndGet(-ownSpare);
      ownSpare = 0;
      feeds.addAndGet(feedBytes > 0 ? -1 : 0);
      runners.decrementAndGet();
    }
  }
}

package dengine.engine.loop;

import dengine.engine.spi.Clock;
import dengine.raft.RoleChange;
import java.util.concurrent.atomic.AtomicLong;

/// The role and the lease of a node, for readers on any thread. Only turns of the event loop write
/// it.
///
/// Its fields change one after the other. A node that has stepped down may still show its lease for
/// the rest of that turn. That is harmless: until the turn's messages leave, no other node leads
/// before the lease has ended.
public final class LeadershipView {

  /// A leader's permission to serve reads without asking a quorum.
  ///
  /// @param term the term it leads; a node leads a term for one uninterrupted stretch, so the same
  ///     term before and after a read means that it led all the while
  /// @param until when it ends, by the node's clock
  /// @param offset of the wall clock when it was published, see [SuspensionDetector#offset]
  public record Lease(long term, long until, long offset) {
    /// No permission.
    static final Lease NONE = new Lease(0, Long.MIN_VALUE, 0);
  }

  private final Clock clock;
  private volatile RoleChange role;
  private volatile Lease lease = Lease.NONE;
  private volatile boolean leading;
  private volatile long committed;

  /// The term in which other nodes serve callers with this node's help; 0 for none.
  private final AtomicLong helps = new AtomicLong();

  LeadershipView(RoleChange role, Clock clock) {
    this.role = role;
    this.clock = clock;
  }

  public RoleChange role() {
    return role;
  }

  public Lease lease() {
    return lease;
  }

  /// Whether this node holds the lease of a term, and the machine did not stand still since the
  /// lease was published.
  public boolean holdsLease(long term) {
    Lease now = lease;
    return now.term() == term
        && SuspensionDetector.offset(clock) - now.offset() <= SuspensionDetector.TOLERATED_NANOS
        && clock.nanoTime() < now.until();
  }

  /// Whether this node leads and has applied everything that was committed before its term.
  public boolean isLeading() {
    return leading;
  }

  /// Another node is about to serve callers. It may have applied more than this one, so from now on
  /// a lease is not enough to read here.
  public void help(long term) {
    if (helps.get() != term) {
      helps.accumulateAndGet(term, Math::max);
    }
  }

  /// Whether callers may have been told more than this node has applied.
  ///
  /// @param applied index of the last entry that this node has applied
  public boolean mayBeBehindOthers(long applied) {
    long term = helps.get();
    return term != 0 && term == role.term() && applied < committed;
  }

  void announce(RoleChange change) {
    role = change;
  }

  /// Publishes the outcome of a turn **before** the turn's messages leave: one of them may hand
  /// leadership over, and no reader may trust the lease after that.
  ///
  /// @param leaseUntil when the lease of the current term ends; [Long#MIN_VALUE] for none
  /// @param offset the current offset of the wall clock
  /// @param commit index of the last committed entry that this node knows of: the messages tell
  ///     others
  void publish(long leaseUntil, long offset, boolean leads, long commit) {
    if (commit != committed) {
      committed = commit;
    }
    Lease before = lease;
    long term = role.term();
    if (leaseUntil == Long.MIN_VALUE) {
      lease = Lease.NONE;
    } else if (leaseUntil != before.until() || term != before.term()) {
      lease = new Lease(term, leaseUntil, offset);
    }
    leading = leads;
  }
}

package dengine.engine.loop;

import dengine.engine.event.PendingCall;
import dengine.raft.Event;
import java.util.ArrayList;
import java.util.List;

/// Collects a busy leader's proposals into large batches. Owned by the event loop.
///
/// Each batch costs every node a message and a sync, however small it is, and callers that submit
/// one by one split the load into many small batches. So proposals wait until they make up at least
/// half of the recent number of writes in flight: one half is replicated while the other collects.
/// They never wait under a light load, or longer than [#MAX_DELAY_NANOS].
final class ProposalBatcher {
  static final int MIN_IN_FLIGHT = 16;
  static final long MAX_DELAY_NANOS = 1_000_000;

  /// After this time without a proposal, the earlier load is forgotten.
  static final long IDLE_NANOS = 20_000_000;

  /// At this size, the cost per batch no longer matters.
  static final int MAX_BYTES = 256 << 10;

  /// Below this many proposals, the fixed cost of a batch outweighs the gain from pipelining. A
  /// batch then waits for nearly all writes in flight.
  private static final int SMALL_BATCH = 128;

  private List<Event.Proposal> held = new ArrayList<>();
  private long heldBytes;
  private long due = Long.MAX_VALUE;

  /// The recent peak of writes in flight. It falls a little with each batch.
  private long peak;

  private long peakExpires = Long.MIN_VALUE;

  void add(PendingCall.Write write) {
    held.add(new Event.Proposal(write, write.command()));
    heldBytes += write.command().length;
  }

  /// The proposals to make in this turn, in the order in which they were added.
  ///
  /// @param replicates whether this node leads others
  /// @param uncommitted the number of entries in the log that are not committed
  List<Event.Proposal> take(boolean replicates, long uncommitted, long now) {
    if (held.isEmpty()) {
      return List.of();
    }
    long inFlight = uncommitted + held.size();
    peak = now < peakExpires ? Math.max(peak, inFlight) : inFlight;
    peakExpires = now + IDLE_NANOS;
    due = Math.min(due, now + MAX_DELAY_NANOS);
    boolean small = held.size() < target() && heldBytes < MAX_BYTES;
    if (replicates && peak >= MIN_IN_FLIGHT && small && now < due) {
      return List.of();
    }
    // If the batch timed out, the load has fallen, and the next proposal must not wait as well.
    peak = now >= due ? inFlight : peak - Math.ceilDiv(peak, 32);
    List<Event.Proposal> batch = held;
    held = new ArrayList<>();
    heldBytes = 0;
    due = Long.MAX_VALUE;
    // A caller whose deadline has passed meanwhile was told that nothing was written.
    batch.removeIf(proposal -> ((PendingCall) proposal.ticket()).isDone());
    return batch;
  }

  private long target() {
    return Math.max(Math.ceilDiv(peak, 2), Math.min(peak - peak / 8, SMALL_BATCH));
  }

  /// About how many more proposals complete the batch; 0 if none are held.
  int missing() {
    if (held.isEmpty()) {
      return 0;
    }
    long fitting = (MAX_BYTES - heldBytes) / (heldBytes / held.size() + 1);
    return (int) Math.min(target() - held.size(), fitting);
  }

  /// When the held proposals must be taken.
  long due() {
    return due;
  }
}

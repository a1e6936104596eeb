package dengine.engine.loop;

import dengine.engine.NodeException;
import dengine.engine.event.PendingCall;
import dengine.engine.quota.DataQuota;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// Holds the writes that reach a new leader of a nearly full cluster. Until it has applied its
/// predecessor's last writes, it cannot tell whether they fit. Owned by the event loop.
final class EarlyWrites {
  private final DataQuota quota;
  private final ArrayDeque<PendingCall.Write> held = new ArrayDeque<>();

  EarlyWrites(DataQuota quota) {
    this.quota = quota;
  }

  /// Returns whether a write has to wait. None overtakes one that does.
  boolean hold(PendingCall.Write write, boolean isCatchingUp) {
    while (!held.isEmpty() && held.getFirst().isDone()) {
      held.removeFirst();
    }
    return (!held.isEmpty() || (isCatchingUp && quota.isNearlyFull())) && held.add(write);
  }

  /// Passes on the writes that fit, and fails the others.
  void release(Consumer<PendingCall.Write> propose) {
    if (held.isEmpty()) {
      return;
    }
    long waiting =
        held.stream().filter(it -> !it.isDone()).mapToLong(PendingCall.Write::bytes).sum();
    long ahead = Math.max(0, quota.pendingBytes().get() - waiting);
    for (PendingCall.Write write = held.poll(); write != null; write = held.poll()) {
      if (write.isDone()) {
        continue;
      }
      NodeException rejection = quota.rejectionOfPending(write.command(), ahead);
      if (rejection == null) {
        ahead += write.bytes();
        propose.accept(write);
      } else {
        write.fail(rejection);
      }
    }
  }
}

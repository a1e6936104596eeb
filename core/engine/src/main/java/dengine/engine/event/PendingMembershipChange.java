package dengine.engine.event;

import dengine.engine.Configuration;
import dengine.engine.NodeException;
import dengine.raft.Position;
import dengine.raft.Ticket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// A membership change in progress. Only the event loop uses `position`.
public final class PendingMembershipChange implements Ticket {

  private final CompletableFuture<Long> done = new CompletableFuture<>();

  /// Decides a race: either the event loop proposes the change to the core, or the caller gives up
  /// before that.
  private final AtomicBoolean taken = new AtomicBoolean();

  private @Nullable Position position;

  /// Completes with the index of the configuration that ends the change, or with a
  /// [NodeException].
  public CompletableFuture<Long> done() {
    return done;
  }

  /// Called by the event loop before it proposes the change. Returns false if the caller has given
  /// up.
  public boolean begin() {
    return taken.compareAndSet(false, true);
  }

  /// The caller stops waiting. Returns true if the change will certainly never be proposed.
  public boolean giveUp() {
    return taken.compareAndSet(false, true);
  }

  public void accepted(Position at) {
    position = at;
  }

  /// Completes the change if this committed configuration ends it; returns whether it does. A joint
  /// configuration does not: joint consensus has a second step (§6).
  public boolean completeIfEndedBy(Configuration committed) {
    Position from = position;
    if (from == null || committed.index() < from.index() || committed.membership().isJoint()) {
      return false;
    }
    done.complete(committed.index());
    return true;
  }

  public void fail(NodeException why) {
    done.completeExceptionally(why);
  }

  /// Fails the change because the node stops or loses its leadership. If it is in the log, its
  /// outcome is unknown.
  public void lose(NodeException why, String what) {
    fail(position == null ? why : new NodeException.OutcomeUnknown(what + " at " + position));
  }
}

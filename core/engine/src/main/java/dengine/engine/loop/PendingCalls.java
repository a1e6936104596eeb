package dengine.engine.loop;

import dengine.engine.Configuration;
import dengine.engine.NodeException;
import dengine.engine.event.LeadershipTransfer;
import dengine.engine.event.PendingCall;
import dengine.engine.event.PendingMembershipChange;
import dengine.raft.Entry;
import dengine.raft.Position;
import dengine.raft.Refusal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Tracks the requests that a node has accepted but not completed: writes and reads with their
/// deadlines, membership changes, and leadership transfers. Owned by the event loop.
final class PendingCalls {
  private static final long SWEEP_NANOS = 20_000_000;

  private static final String REPLACED =
      "the node lost its leadership, and another entry replaced the command in its log";
  private static final String LATE =
      "the command may have been applied before the leader's response arrived";
  private static final String SKIPPED =
      "the node lost its leadership, and received a snapshot instead of the later log entries";

  /// Writes whose command is in the log and not yet handed to the state machine, by index.
  private final ArrayDeque<PendingCall.Write> accepted = new ArrayDeque<>();

  /// Writes and reads that may not have ended, oldest first.
  private final ArrayDeque<PendingCall> outstanding = new ArrayDeque<>();

  /// Writes for any node whose place in the log another entry has: the next leader may take them.
  private final List<PendingCall.Write> replaced = new ArrayList<>();

  private long sweepDue = Long.MAX_VALUE;

  /// Index of the last entry that was handed to the state machine.
  private long handedOver;

  /// Membership changes that are in the log and not over: rarely more than one.
  private final List<PendingMembershipChange> changes = new ArrayList<>();

  private boolean changesLost;
  private final List<LeadershipTransfer> transfers = new ArrayList<>();

  /// Transfers that succeeded in this turn. Their callers are notified at its end: by then every
  /// thread sees that this node does not lead any more.
  private final List<LeadershipTransfer> transferred = new ArrayList<>();

  private final Expiry expiry;

  /// Ends a call whose deadline has passed, or moves that deadline.
  @FunctionalInterface
  interface Expiry {
    void expire(PendingCall call, long now);
  }

  PendingCalls(Expiry expiry) {
    this.expiry = expiry;
  }

  /// Takes a write or a read; returns whether there is anything to do for it.
  boolean take(PendingCall call, long now) {
    if (now >= call.deadline()) {
      call.fail(call.expired());
      return false;
    }
    outstanding.add(call);
    return !call.isDone();
  }

  /// The command is in the leader's log at this position.
  void accept(PendingCall.Write call, Position position) {
    if (position.index() <= handedOver) {
      // Another node leads, and its response arrived after its entries.
      call.fail(new NodeException.OutcomeUnknown(LATE));
      return;
    }
    // This node leads again, and its log has another entry at the place of an earlier call's.
    while (!accepted.isEmpty() && accepted.getLast().index() >= position.index()) {
      accepted.removeLast().fail(new NodeException.OutcomeUnknown(REPLACED));
    }
    call.accepted(position);
    accepted.add(call);
  }

  /// Removes and returns the writes that wait for some of these committed entries, ascending by
  /// index. If an entry is another leader's, the write that waits for its place will never be in
  /// the log: this node had lost its leadership.
  List<PendingCall.Write> waitingFor(List<Entry> entries) {
    long last = entries.getLast().index();
    handedOver = last;
    if (accepted.isEmpty()) {
      return List.of();
    }
    List<PendingCall.Write> calls = new ArrayList<>(Math.min(accepted.size(), entries.size()));
    for (PendingCall.Write call = accepted.peek();
        call != null && call.index() <= last;
        call = accepted.peek()) {
      accepted.remove();
      int at = (int) (call.index() - entries.getFirst().index());
      if (at >= 0 && entries.get(at).term() == call.term()) {
        calls.add(call);
      } else if (at >= 0 && call.isForAnyNode()) {
        call.replaced();
        replaced.add(call);
      } else {
        call.fail(
            at < 0
                ? new NodeException.OutcomeUnknown(SKIPPED)
                : new NodeException.Refused(new Refusal.NotLeader(0)));
      }
    }
    return calls;
  }

  /// The writes for any node that [#waitingFor] found to be in no log.
  List<PendingCall.Write> takeReplaced() {
    if (replaced.isEmpty()) {
      return List.of();
    }
    List<PendingCall.Write> taken = List.copyOf(replaced);
    replaced.clear();
    return taken;
  }

  /// A snapshot takes the place of all entries up to this index. It does not say which of the
  /// writes that wait for one of them are in it.
  void skippedTo(long index) {
    handedOver = Math.max(handedOver, index);
    while (!accepted.isEmpty() && accepted.peek().index() <= index) {
      accepted.remove().fail(new NodeException.OutcomeUnknown(SKIPPED));
    }
  }

  void accept(PendingMembershipChange change, Position position) {
    change.accepted(position);
    changes.add(change);
  }

  /// Another configuration is committed: ends the changes that lead to it.
  void committed(Configuration configuration) {
    changes.removeIf(change -> change.completeIfEndedBy(configuration));
  }

  void take(LeadershipTransfer transfer) {
    transfers.add(transfer);
  }

  void accept(LeadershipTransfer transfer) {
    transfers.remove(transfer);
    transferred.add(transfer);
  }

  void reject(LeadershipTransfer transfer, NodeException why) {
    transfers.remove(transfer);
    transfer.failed(why);
  }

  /// The node no longer leads: whether the writes in its log commit is up to the next leader. They
  /// wait for that until their deadlines; this node learns it as a follower.
  ///
  /// Membership changes are lost only at the end of the turn. What the same turn still commits is
  /// not lost: a leader that removes itself steps down with the commit.
  void loseLeadership() {
    changesLost = true;
  }

  /// Completes the calls that this turn has decided. Ends calls whose deadline has passed, and
  /// forgets those that have ended.
  void endTurn(long now) {
    if (changesLost) {
      changesLost = false;
      failChanges(
          new NodeException.OutcomeUnknown("lost"),
          "the node lost its leadership during the membership change");
    }
    completeTransfers();
    sweep(now);
  }

  /// Notifies the callers whose leadership transfer has succeeded.
  void completeTransfers() {
    transferred.forEach(LeadershipTransfer::succeeded);
    transferred.clear();
  }

  private void sweep(long now) {
    while (!outstanding.isEmpty() && outstanding.peek().isDone()) {
      outstanding.remove();
    }
    if (now >= sweepDue) {
      sweepDue = Long.MAX_VALUE;
      for (PendingCall call : outstanding) {
        if (now >= call.deadline() && !call.isDone()) {
          expiry.expire(call, now);
        }
      }
      outstanding.removeIf(PendingCall::isDone);
      accepted.removeIf(PendingCall::isDone);
    }
    sweepDue = outstanding.isEmpty() ? Long.MAX_VALUE : Math.min(sweepDue, now + SWEEP_NANOS);
  }

  /// When deadlines are to be checked next.
  long sweepDue() {
    return sweepDue;
  }

  /// Writes and reads not known to have ended.
  int size() {
    return outstanding.size();
  }

  boolean isEmpty() {
    return outstanding.isEmpty();
  }

  /// Fails everything.
  void stop(NodeException.Stopped why) {
    NodeException unknown =
        new NodeException.OutcomeUnknown("the node stopped: " + why.getMessage());
    failAccepted(unknown);
    for (PendingCall call : outstanding) {
      call.fail(call instanceof PendingCall.Write write && write.mayTakeEffect() ? unknown : why);
    }
    outstanding.clear();
    sweepDue = Long.MAX_VALUE;
    failChanges(why, "the node stopped during the membership change");
    transfers.forEach(transfer -> transfer.failed(why));
    transfers.clear();
  }

  private void failAccepted(NodeException unknown) {
    accepted.forEach(call -> call.fail(unknown));
    accepted.clear();
  }

  private void failChanges(NodeException why, String what) {
    changes.forEach(change -> change.lose(why, what));
    changes.clear();
  }
}

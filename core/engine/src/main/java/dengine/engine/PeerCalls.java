package dengine.engine;

import dengine.engine.event.PendingCall;
import dengine.engine.loop.EventLoop;
import dengine.engine.loop.ForwardedCalls;
import dengine.engine.spi.Capacity;
import dengine.raft.Message;
import dengine.raft.Refusal;
import dengine.raft.RoleChange;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Handles the calls that other nodes forward to this one because they believe it is the leader.
/// Runs on the transport's threads.
record PeerCalls(Node node, EventLoop loop) {

  /// A longer wait is none that a caller asked for.
  private static final long LONGEST_NANOS = Duration.ofHours(1).toNanos();

  void received(int from, Message.Forward message) {
    switch (message) {
      case Message.Forward.Propose ask when !node.isLeading() -> {
        // One that has just been elected does not know yet how much room there is.
        NodeException notYet = new NodeException.Refused(new Refusal.NotLeader(0));
        refuse(from, ask, notYet);
      }
      case Message.Forward.Propose ask -> {
        // The event loop says where the command is in the log. The asking node has the result.
        Completion refusal = (unused, failure) -> refuse(from, ask, failure);
        PendingCall.Write call = node.write(ask.command(), timeout(ask.timeoutNanos()), refusal);
        call.cameFrom(new PendingCall.Write.Origin(from, ask.call()));
        node.submit(call);
      }
      case Message.Forward.AskReadIndex ask -> {
        Completion answer = (unused, failure) -> answer(from, ask, failure);
        node.awaitReadable(timeout(ask.timeoutNanos()), answer);
      }
      case Message.Forward.Appended unused -> loop.answered(from, message);
      case Message.Forward.ReadIndex unused -> loop.answered(from, message);
      case Message.Forward.Refused unused -> loop.answered(from, message);
    }
  }

  private static Duration timeout(long nanos) {
    return Duration.ofNanos(Math.clamp(nanos, 0, LONGEST_NANOS));
  }

  /// The asking node may read what this one has committed in its present term: of what a next
  /// leader commits, that one would not know that another node answers callers.
  private void answer(int to, Message.Forward.AskReadIndex asked, @Nullable NodeException failure) {
    RoleChange now = loop.leadership().role();
    if (failure != null) {
      refuse(to, asked, failure);
    } else if (now.role() != RoleChange.Kind.LEADER) {
      refuse(to, asked, new NodeException.Refused(new Refusal.NotLeader(now.leader())));
    } else {
      loop.leadership().help(now.term());
      long applied = loop.components().applier().applied();
      send(to, new Message.Forward.ReadIndex(now.term(), asked.call(), applied));
    }
  }

  /// Says that nothing was written. If a command is in the log, the asking node has heard where,
  /// and finds out by itself what becomes of it.
  private void refuse(int to, Message.Forward asked, @Nullable NodeException why) {
    if (why == null || why instanceof NodeException.OutcomeUnknown) {
      return;
    }
    String limit = "";
    int full = 0;
    Capacity capacity = new Capacity(0, 0);
    if (why instanceof NodeException.QuotaExceeded quota) {
      full = quota.node();
      capacity = quota.capacity();
    } else if (why instanceof NodeException.Refused refused
        && refused.refusal() instanceof Refusal.Overloaded(String reached)) {
      limit = reached;
    } else if (why instanceof NodeException.Refused refused
        && refused.refusal() instanceof Refusal.TooLarge(var unusedBytes, int max)) {
      limit = ForwardedCalls.COMMAND_BYTES;
      capacity = new Capacity(0, max);
    }
    send(
        to,
        new Message.Forward.Refused(
            term(), asked.call(), limit, full, capacity.usedBytes(), capacity.limitBytes()));
  }

  private void send(int to, Message answer) {
    loop.components().transport().send(to, answer);
  }

  private long term() {
    return loop.leadership().role().term();
  }
}

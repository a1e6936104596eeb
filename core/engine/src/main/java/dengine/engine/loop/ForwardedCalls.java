package dengine.engine.loop;

import dengine.engine.NodeException;
import dengine.engine.event.PendingCall;
import dengine.engine.quota.DataQuota;
import dengine.engine.spi.Capacity;
import dengine.raft.Effect;
import dengine.raft.Message;
import dengine.raft.Refusal;
import dengine.raft.RoleChange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Forwards writes and read index requests to the leader, so that any node can serve them. Calls
/// wait here until a leader is known, and then for its response. Owned by the event loop.
///
/// The leader only reports the command's position in its log. The call then waits like a local one,
/// and this node's state machine produces the result.
public final class ForwardedCalls {

  /// The limit that a leader names when it rejects a command as too large.
  public static final String COMMAND_BYTES = "commandBytes";

  /// Between two attempts to find a leader that takes the calls.
  private static final long PAUSE_NANOS = 20_000_000;

  /// After this time a read index is requested again: the response may be lost silently, and the
  /// leader may have changed.
  private static final long PATIENCE_NANOS = 500_000_000;

  /// The maximum total size of the commands that wait for the leader's response: the transport
  /// drops what a slow connection cannot take, and then the outcome of all of them is unknown.
  private static final long MAX_BYTES = 8L << 20;

  /// What the leader was asked.
  ///
  /// @param calls one write, or all reads that share a read index
  private record Request(int leader, List<PendingCall> calls, long bytes, long askedAt) {}

  private final DataQuota quota;
  private final int maxWaiting;

  /// Oldest first.
  private List<PendingCall> waiting = new ArrayList<>();

  private final Map<Long, Request> requests = new HashMap<>();

  /// The requests for a read index, oldest first, and some that are over.
  private final ArrayDeque<Long> readRequests = new ArrayDeque<>();

  private long bytes;
  private long last;
  private long now;
  private long notBefore = Long.MIN_VALUE;
  private long dropNotBefore = Long.MIN_VALUE;
  private final LongAdder passedOn = new LongAdder();

  /// Why calls wait for no leader any more; null while they do.
  private volatile NodeException.@Nullable Stopped closing;

  /// @param before the numbers of requests begin after this one. No earlier run of the node may
  ///     have used them: a response may arrive late
  /// @param quota knows which peers respond to requests, and which writes fit if this node leads
  /// @param maxWaiting the maximum number of calls that wait for a leader
  public ForwardedCalls(long before, DataQuota quota, int maxWaiting) {
    this.last = before;
    this.quota = quota;
    this.maxWaiting = maxWaiting;
  }

  /// Calls that the leader was asked for so far. Any thread.
  long passedOn() {
    return passedOn.sum();
  }

  /// Has calls wait for no leader any more: the node is about to close, and takes the others to
  /// their end. Any thread; works from the next turn on.
  void close(NodeException.Stopped why) {
    closing = why;
  }

  /// Takes a call that waits for a leader.
  void add(PendingCall call) {
    NodeException.Stopped why = closing;
    if (why != null) {
      call.fail(why);
      return;
    }
    if (waiting.size() >= maxWaiting) {
      dropEnded();
    }
    if (waiting.size() < maxWaiting) {
      waiting.add(call);
    } else {
      call.fail(new NodeException.Refused(new Refusal.Overloaded("maxPendingCalls")));
    }
  }

  /// Takes a call that a leader has rejected because it no longer leads, or does not lead yet.
  void addAgain(PendingCall call) {
    notBefore = now + PAUSE_NANOS;
    add(call);
  }

  /// Forgets calls whose callers wait no more. Looks at all of them, so not in each turn.
  private void dropEnded() {
    if (now >= dropNotBefore) {
      dropNotBefore = now + PAUSE_NANOS;
      waiting.removeIf(PendingCall::isDone);
      requests.values().removeIf(this::isOver);
    }
  }

  private boolean isOver(Request request) {
    boolean over = request.calls.stream().allMatch(PendingCall::isDone);
    bytes -= over ? request.bytes : 0;
    return over;
  }

  /// Begins a turn. Returns whether there are calls to take or to pass on in it.
  boolean areDue(long time) {
    now = time;
    for (Long oldest = readRequests.peek(); oldest != null; oldest = readRequests.peek()) {
      Request request = requests.get(oldest);
      if (request != null && now - request.askedAt < PATIENCE_NANOS) {
        break;
      }
      readRequests.remove();
      if (request != null) {
        requests.remove(oldest);
        waiting.addAll(request.calls);
      }
    }
    NodeException.Stopped why = closing;
    if (why != null) {
      waiting.forEach(call -> call.fail(why));
      waiting.clear();
    }
    return !waiting.isEmpty() && now >= notBefore;
  }

  /// Takes the waiting calls, now that this node leads. Omits those whose callers were told that
  /// nothing was written, and writes for which there is no capacity.
  List<PendingCall> take() {
    List<PendingCall> taken = new ArrayList<>(waiting.size());
    for (PendingCall call : waiting) {
      NodeException rejection =
          call instanceof PendingCall.Write write ? quota.rejectionOf(write.command()) : null;
      if (rejection != null) {
        call.fail(rejection);
      } else if (!call.isDone()) {
        taken.add(call);
      }
    }
    waiting = new ArrayList<>();
    return taken;
  }

  /// Asks the leader, if there is one.
  ///
  /// @param check returns why a command must not be passed on, or null. With [Refusal.NotLeader]
  ///     the command waits, and so do the writes after it
  void ask(RoleChange role, Function<byte[], @Nullable Refusal> check, Consumer<Effect.Send> send) {
    int leader = role.leader();
    if (leader == 0 || !quota.isCurrent(leader)) {
      notBefore = now + PAUSE_NANOS;
      return;
    }
    List<PendingCall> calls = waiting;
    waiting = new ArrayList<>();
    List<PendingCall> reads = new ArrayList<>();
    long until = now;
    for (PendingCall call : calls) {
      if (call.isDone()) {
        continue;
      }
      switch (call) {
        case PendingCall.Read read -> {
          reads.add(read);
          until = Math.max(until, read.deadline());
        }
        case PendingCall.Write write when !waiting.isEmpty() -> waiting.add(write);
        case PendingCall.Write write -> {
          switch (check.apply(write.command())) {
            case null -> ask(leader, role.term(), write, send);
            case Refusal.NotLeader unused -> addAgain(write);
            case Refusal rejection -> write.fail(new NodeException.Refused(rejection));
          }
        }
      }
    }
    if (!reads.isEmpty()) {
      // The term confirms the leader for these reads, so no later read may join them (rule R8).
      long number = ask(leader, reads, 0);
      readRequests.add(number);
      Message message = new Message.Forward.AskReadIndex(role.term(), number, until - now);
      send.accept(new Effect.Send(leader, message));
    }
  }

  private void ask(int leader, long term, PendingCall.Write write, Consumer<Effect.Send> send) {
    byte[] command = write.command();
    if (bytes > 0 && bytes + command.length > MAX_BYTES) {
      dropEnded();
    }
    if (bytes > 0 && bytes + command.length > MAX_BYTES) {
      write.fail(new NodeException.Refused(new Refusal.Overloaded("forwardedBytes")));
      return;
    }
    write.passedOn(true);
    long number = ask(leader, List.of(write), command.length);
    Message message = new Message.Forward.Propose(term, number, write.deadline() - now, command);
    send.accept(new Effect.Send(leader, message));
  }

  private long ask(int leader, List<PendingCall> calls, long size) {
    last++;
    passedOn.add(calls.size());
    requests.put(last, new Request(leader, calls, size, now));
    bytes += size;
    if (requests.size() >= maxWaiting) {
      dropEnded();
    }
    return last;
  }

  /// Takes the calls that a response belongs to; none if it arrives late.
  List<PendingCall> takeCallsFor(int from, Message.Forward response) {
    Request request = requests.get(response.call());
    if (request == null || request.leader != from) {
      return List.of();
    }
    requests.remove(response.call());
    bytes -= request.bytes;
    return request.calls;
  }

  /// The leader has written nothing. What another one may take waits for it.
  void onRejected(List<PendingCall> calls, Message.Forward.Refused why) {
    for (PendingCall call : calls) {
      if (call instanceof PendingCall.Write write) {
        write.passedOn(false);
      }
      if (why.full() != 0) {
        Capacity capacity = new Capacity(why.usedBytes(), why.limitBytes());
        call.fail(quota.exceeded(why.full(), capacity));
      } else if (why.limit().equals(COMMAND_BYTES) && call instanceof PendingCall.Write write) {
        int max = Math.clamp(why.limitBytes(), 0, Integer.MAX_VALUE);
        call.fail(new NodeException.Refused(new Refusal.TooLarge(write.command().length, max)));
      } else if (!why.limit().isEmpty()) {
        call.fail(new NodeException.Refused(new Refusal.Overloaded(why.limit())));
      } else {
        addAgain(call);
      }
    }
  }

  /// The connection to a peer broke: requests to it, or its responses, may be lost.
  void disconnected(int peer) {
    List<Request> lost = requests.values().stream().filter(r -> r.leader == peer).toList();
    if (lost.isEmpty()) {
      return;
    }
    requests.values().removeIf(request -> request.leader == peer);
    for (Request request : lost) {
      bytes -= request.bytes;
      for (PendingCall call : request.calls) {
        switch (call) {
          case PendingCall.Read read -> waiting.add(read);
          case PendingCall.Write write ->
              write.fail(
                  new NodeException.OutcomeUnknown(
                      "the connection to the leader broke before it said whether the command is in"
                          + " its log"));
        }
      }
    }
  }

  /// Forgets everything: the calls have been completed.
  void clear() {
    waiting.clear();
    requests.clear();
    readRequests.clear();
    bytes = 0;
  }

  DataQuota quota() {
    return quota;
  }
}

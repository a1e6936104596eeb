package dengine.engine.event;

import dengine.api.log.SafeLogger;
import dengine.engine.Completion;
import dengine.engine.NodeException;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.Ticket;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A write or a linearizable read that waits for its outcome. The caller blocks in [#await] or is
/// called back; the engine completes it once. It is a single object without a future, which is
/// cheapest for a blocking caller.
///
/// The outcome is set once, by compare-and-set, from any thread. Only the event loop knows whether
/// a write is in the log, so the event loop also decides what a passed deadline means.
public abstract sealed class PendingCall implements Ticket, LoopEvent {
  /// Stands for the result null.
  private enum Nothing {
    NOTHING
  }

  private static final System.Logger LOG = SafeLogger.of(PendingCall.class.getName());
  private static final VarHandle OUTCOME;
  private static final VarHandle WAITER;

  static {
    try {
      MethodHandles.Lookup lookup = MethodHandles.lookup();
      OUTCOME = lookup.findVarHandle(PendingCall.class, "outcome", Object.class);
      WAITER = lookup.findVarHandle(PendingCall.class, "waiter", Thread.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final long deadline;

  /// Null again once it was called. Whoever reads that has lost the race for the outcome anyway.
  private @Nullable Completion completion;

  private boolean forAnyNode;
  private volatile @Nullable Object outcome;
  private volatile @Nullable Thread waiter;

  private PendingCall(long deadline, @Nullable Completion completion) {
    this.deadline = deadline;
    this.completion = completion;
  }

  /// When the call fails, by the node's clock.
  public long deadline() {
    return deadline;
  }

  /// Has this node pass the call on if another one leads. Before it is submitted.
  public void passOnToLeader() {
    forAnyNode = true;
  }

  /// Whether any node can serve the call, and not only the leader.
  public boolean isForAnyNode() {
    return forAnyNode;
  }

  public boolean isDone() {
    return outcome != null;
  }

  /// What the caller may conclude when the deadline has passed.
  public abstract NodeException expired();

  /// What the caller may conclude when its thread was interrupted while it waited.
  abstract NodeException interrupted();

  public void succeed(@Nullable Object result) {
    complete(result == null ? Nothing.NOTHING : result);
  }

  public void fail(NodeException failure) {
    complete(failure);
  }

  /// Blocks until the call has its outcome. The engine fails each call at its deadline.
  ///
  /// @throws NodeException if there is no result; when the thread is interrupted, a write's outcome
  ///     is unknown
  @Nullable
  public Object await() {
    WAITER.setVolatile(this, Thread.currentThread());
    while (outcome == null) {
      if (Thread.interrupted()) {
        fail(interrupted());
        Thread.currentThread().interrupt();
        break;
      }
      LockSupport.park(this);
    }
    Object ended = outcome;
    if (ended instanceof NodeException failure) {
      throw failure;
    }
    return ended instanceof Nothing ? null : ended;
  }

  private void complete(Object result) {
    Completion waiting = completion;
    // The event loop keeps a call for a while after its end, and must not keep a large result with
    // it.
    if (!OUTCOME.compareAndSet(this, null, waiting == null ? result : Nothing.NOTHING)) {
      return;
    }
    ended();
    if (waiting != null) {
      completion = null;
      callBack(waiting, result);
      return;
    }
    Thread blocked = waiter;
    if (blocked != null) {
      LockSupport.unpark(blocked);
    }
  }

  /// Called once, before the caller learns the outcome.
  void ended() {}

  /// An exception of the callback is the application's mistake and must not reach the engine's
  /// threads.
  private static void callBack(Completion completion, Object outcome) {
    try {
      if (outcome instanceof NodeException failure) {
        completion.ended(null, failure);
      } else {
        completion.ended(outcome instanceof Nothing ? null : outcome, null);
      }
    } catch (Throwable thrown) {
      LOG.log(System.Logger.Level.ERROR, "event=callback-failed", thrown);
    }
  }

  /// A command on its way into the log and through the state machine. Only the event loop writes
  /// `position` and `passedOn`.
  public static final class Write extends PendingCall {
    private final byte[] command;
    private final AtomicLong pendingBytes;
    private final long bytes;
    private @Nullable Position position;
    private boolean passedOn;
    private @Nullable Origin origin;

    /// 0 unless the write is an attempt of a caller that retries.
    private long patienceNanos;

    private long attemptDeadline = Long.MAX_VALUE;
    private boolean urgent;
    private volatile boolean held;
    private @Nullable AtomicInteger inFlight;

    /// The node that passed the call on to this one, and the number that it gave it.
    public record Origin(int node, long call) {}

    /// @param pendingBytes includes `bytes` until the call has ended
    public Write(
        byte[] command,
        long deadline,
        @Nullable Completion completion,
        AtomicLong pendingBytes,
        long bytes) {
      super(deadline, completion);
      this.command = command;
      this.pendingBytes = pendingBytes;
      this.bytes = bytes;
      pendingBytes.addAndGet(bytes);
    }

    @Override
    void ended() {
      pendingBytes.addAndGet(-bytes);
      AtomicInteger counter = inFlight;
      if (counter != null) {
        counter.decrementAndGet();
      }
    }

    /// What it adds to the pending bytes.
    public long bytes() {
      return bytes;
    }

    /// See [dengine.engine.Node#attempt]. Called before the write is submitted.
    public void makeAttempt(long patience, boolean skipsQueue) {
      patienceNanos = patience;
      urgent = skipsQueue;
      held = true;
    }

    /// Whether this is an attempt that has not been released yet. Any thread.
    public boolean isHeld() {
      return held;
    }

    /// Whether this attempt must be released at once.
    public boolean isUrgent() {
      return urgent;
    }

    /// Lets a held attempt go to the leader.
    ///
    /// @param counter includes the attempt until it has ended
    public void release(long now, AtomicInteger counter) {
      held = false;
      attemptDeadline = now + patienceNanos;
      inFlight = counter;
      counter.incrementAndGet();
    }

    /// Lets an attempt wait longer, unless its caller's deadline has passed.
    public boolean extend(long now) {
      attemptDeadline = now + patienceNanos;
      return now < super.deadline();
    }

    @Override
    public long deadline() {
      return Math.min(super.deadline(), attemptDeadline);
    }

    public byte[] command() {
      return command;
    }

    /// Says that another node passed the call on. Before it is submitted.
    public void cameFrom(Origin asking) {
      origin = asking;
    }

    /// Who passed the call on to this node; null if it is this node's own.
    public @Nullable Origin origin() {
      return origin;
    }

    /// Records that this node has forwarded the call to a leader, or that the leader has rejected
    /// it.
    public void passedOn(boolean now) {
      passedOn = now;
    }

    /// Another entry is committed in the command's place: it is in no log, and never will be.
    public void replaced() {
      position = null;
      passedOn = false;
    }

    /// Whether the command is in the log of a leader, or may be.
    public boolean mayTakeEffect() {
      return position != null || passedOn;
    }

    /// The core appended the command to the log here.
    public void accepted(Position at) {
      position = at;
    }

    /// Index of the command in the log; 0 as long as it is not there.
    public long index() {
      return position == null ? 0 : position.index();
    }

    /// Term of the command's entry; 0 as long as it is not in the log.
    public long term() {
      return position == null ? 0 : position.term();
    }

    @Override
    NodeException interrupted() {
      return new NodeException.OutcomeUnknown("interrupted while the command was in flight");
    }

    @Override
    public NodeException expired() {
      if (position != null) {
        return new NodeException.OutcomeUnknown(
            "the deadline passed while the command waited for a quorum at " + position);
      }
      return passedOn
          ? new NodeException.OutcomeUnknown(
              "the deadline passed before the leader said whether the command is in its log")
          : new NodeException.DeadlinePassed("the deadline passed before the command was proposed");
    }
  }

  /// A linearizable read that waits until this node has applied enough: the thesis calls it
  /// ReadIndex (§6.4). The caller then reads the state machine itself.
  public static final class Read extends PendingCall {
    private final long index;
    private boolean tellsTerm;
    private long confirmedIn;
    private int requester;
    private long requesterTerm;

    public Read(long deadline, @Nullable Completion completion) {
      this(deadline, completion, 0);
    }

    /// @param index that the state machine must have applied, instead of what a quorum confirms; 0
    ///     for the latter
    public Read(long deadline, @Nullable Completion completion, long index) {
      super(deadline, completion);
      this.index = index;
    }

    /// Has the call end with the term whose leader confirmed it, instead of null. Before it is
    /// submitted.
    public void tellTerm() {
      tellsTerm = true;
    }

    /// Records the peer that has requested this read, and the term in its request. Called before
    /// the read is submitted.
    public void requestedBy(int peer, Message.Forward.AskReadIndex request) {
      requester = peer;
      requesterTerm = request.term();
    }

    @Override
    public int requesterIn(long term) {
      return term == requesterTerm ? requester : 0;
    }

    /// Whether only a ReadIndex round can confirm this read, so that it may wait for the next one.
    public boolean needsRound() {
      return index == 0 && requester == 0;
    }

    /// The leader of this term has confirmed the read.
    public void confirmedIn(long term) {
      confirmedIn = term;
    }

    /// Whether a leader has confirmed the read, so that it only waits for the state machine.
    public boolean isConfirmed() {
      return confirmedIn != 0;
    }

    /// The result: the term if the call is to tell it.
    public @Nullable Long term() {
      return tellsTerm ? confirmedIn : null;
    }

    /// The index to wait for; 0 if a quorum has to confirm it.
    public long index() {
      return index;
    }

    @Override
    NodeException interrupted() {
      return new NodeException.DeadlinePassed("interrupted while waiting to read");
    }

    @Override
    public NodeException expired() {
      return new NodeException.DeadlinePassed(
          index == 0
              ? "the deadline passed before a quorum confirmed the leader"
              : "the deadline passed before this node had applied revision " + index);
    }
  }
}

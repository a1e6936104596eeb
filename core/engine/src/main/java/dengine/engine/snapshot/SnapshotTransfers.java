package dengine.engine.snapshot;

import dengine.engine.NodeStatus;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MemoryBudget;
import dengine.raft.Effect;
import dengine.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/// Sends and receives snapshots, on a dedicated thread: neither the event loop nor the applier
/// waits for a chunk to be read, written or throttled. Incoming messages wait in a bounded queue.
/// On overflow they are dropped, and the receiver requests the chunks again.
public final class SnapshotTransfers {

  private static final int MAX_MESSAGES = 1000;
  private static final long MAX_BYTES = 64L << 20;

  /// The maximum number of messages taken per round, so that a flood of them does not hold up the
  /// transfers.
  private static final int MAX_TASKS_PER_ROUND = 64;

  private final Clock clock;
  private final SnapshotSender sender;
  private final SnapshotReceiver receiver;
  private final Execution.Worker worker;
  private final ConcurrentLinkedQueue<Runnable> inbox = new ConcurrentLinkedQueue<>();
  private final AtomicInteger messages = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private volatile List<NodeStatus.Transfer> inProgress = List.of();
  private volatile boolean closing;

  SnapshotTransfers(
      String name,
      Clock clock,
      Execution execution,
      SnapshotSender sender,
      SnapshotReceiver receiver) {
    this.clock = clock;
    this.sender = sender;
    this.receiver = receiver;
    this.worker = execution.worker(name, clock, this::round);
  }

  void start() {
    worker.start();
  }

  /// Sends a snapshot to a peer. Called by the event loop only.
  public void send(Effect.SendSnapshot effect) {
    submit(() -> sender.send(effect));
  }

  /// The same unless the peer is being sent one already.
  public void sendUnlessBusy(Effect.SendSnapshot effect) {
    submit(() -> sender.sendUnlessBusy(effect));
  }

  /// Ends the transfer to a peer that turns out not to need it. The event loop passes every
  /// acknowledgement, so this wakes the transfer thread only if the peer has been sent no chunk.
  public void acknowledged(int from, Message.Replicated ack) {
    for (NodeStatus.Transfer transfer : inProgress) {
      if (transfer.peer() == from && transfer.sending() && transfer.doneBytes() == 0) {
        submit(() -> sender.acknowledged(from, ack));
      }
    }
  }

  /// The peer that sent the last complete snapshot; 0 before the first one.
  public int lastSender() {
    return receiver.lastSender();
  }

  /// Sets the listener that gets the sender and index of each received snapshot before it becomes
  /// durable. It runs on the transfer thread, and fails the transfer if it throws.
  public void beforeDurable(ObjLongConsumer<Integer> listener) {
    receiver.beforeDurable(listener);
  }

  /// Sets the listener for offers that fail for lack of disk space. It runs on the transfer thread.
  public void onNoSpace(Consumer<Effect.FetchSnapshot> listener) {
    receiver.onNoSpace(listener);
  }

  /// Receives a snapshot from a peer. Called by the event loop only.
  public void fetch(Effect.FetchSnapshot effect) {
    submit(() -> receiver.fetch(effect));
  }

  /// Called before the start.
  void setMemoryBudget(MemoryBudget memory) {
    receiver.setMemoryBudget(memory);
  }

  /// Queues a peer's message about a transfer. Any thread.
  public void received(int from, Message.Transfer message) {
    int size = size(message);
    int count = messages.incrementAndGet();
    long waiting = bytes.addAndGet(size);
    if (count <= MAX_MESSAGES && waiting <= MAX_BYTES) {
      submit(() -> take(from, message));
    } else {
      messages.decrementAndGet();
      bytes.addAndGet(-size);
    }
  }

  /// The transfers in progress.
  List<NodeStatus.Transfer> inProgress() {
    return inProgress;
  }

  /// Stops the thread. A partly received file stays, so that a later transfer can resume it.
  void close() {
    closing = true;
    worker.close();
  }

  private long round() {
    Thread.interrupted(); // a callback may have left the flag set, and that would close the files
    if (closing) {
      sender.close();
      receiver.close();
      inProgress = List.of();
      return Long.MAX_VALUE;
    }
    int taken = 0;
    for (Runnable task = inbox.poll();
        task != null;
        task = taken < MAX_TASKS_PER_ROUND ? inbox.poll() : null) {
      task.run();
      taken++;
    }
    long now = clock.nanoTime();
    long due = Math.min(sender.work(now), receiver.work(now));
    List<NodeStatus.Transfer> all = new ArrayList<>(sender.status());
    receiver.status().ifPresent(all::add);
    inProgress = List.copyOf(all);
    return taken < MAX_TASKS_PER_ROUND ? due : now;
  }

  /// Runs a task on the transfer thread, unless the node stops first.
  public void submit(Runnable task) {
    inbox.add(task);
    worker.wake();
  }

  private void take(int from, Message.Transfer message) {
    messages.decrementAndGet();
    bytes.addAndGet(-size(message));
    switch (message) {
      case Message.Transfer.Ask ask -> sender.asked(from, ask);
      case Message.Transfer.Piece chunk -> receiver.arrived(chunk);
      case Message.Transfer.End end -> {
        sender.ended(from, end);
        receiver.ended(from, end);
      }
    }
  }

  private static int size(Message.Transfer message) {
    return switch (message) {
      case Message.Transfer.Piece chunk -> chunk.bytes().length;
      case Message.Transfer.Ask unused -> 0;
      case Message.Transfer.End unused -> 0;
    };
  }
}

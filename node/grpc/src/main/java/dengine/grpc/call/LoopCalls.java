package dengine.grpc.call;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Batches the unary calls of one event loop.
///
/// Requests read from the sockets in one pass start back to back right after it, so they share one
/// log write and one message to each peer. Results that are ready at the same time are written by
/// one task and flushed together.
final class LoopCalls {

  /// So many answers are written at a time. Then the loop looks at its sockets.
  private static final int MAX_ANSWERS = 256;

  private final EventExecutor loop;

  /// Owned by the event loop.
  private List<Runnable> starting = new ArrayList<>();

  private final Queue<Runnable> answers = new ConcurrentLinkedQueue<>();
  private final EventLoopTask answering;

  private LoopCalls(EventExecutor loop) {
    this.loop = loop;
    this.answering = new EventLoopTask(loop, this::answerAll);
  }

  /// The calls of the event loop whose thread this is; null on any other thread.
  static @Nullable LoopCalls ofThisThread(Executor network) {
    if (network instanceof EventExecutorGroup loops) {
      for (EventExecutor loop : loops) {
        if (loop.inEventLoop()) {
          return new LoopCalls(loop);
        }
      }
    }
    return null;
  }

  /// Starts an operation once the requests that have arrived are read. Only the event loop calls
  /// it.
  ///
  /// @param operation must not throw
  void start(Runnable operation) {
    starting.add(operation);
    if (starting.size() == 1) {
      loop.execute(this::startAll);
    }
  }

  private void startAll() {
    List<Runnable> operations = starting;
    starting = new ArrayList<>();
    operations.forEach(Runnable::run);
  }

  /// Answers a call soon. Any thread.
  void answer(Runnable answer) {
    answers.add(answer);
    answering.request();
  }

  private void answerAll() {
    for (int i = 0; i < MAX_ANSWERS; i++) {
      Runnable next = answers.poll();
      if (next == null) {
        return;
      }
      next.run();
    }
    answering.request();
  }
}

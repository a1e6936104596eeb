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

  /// The maximum number of responses written in one batch. After that, the loop polls its sockets.
  private static final int MAX_RESPONSES = 256;

  private final EventExecutor loop;

  /// Owned by the event loop.
  private List<Runnable> starting = new ArrayList<>();

  private final Queue<Runnable> responses = new ConcurrentLinkedQueue<>();
  private final EventLoopTask responding;

  private LoopCalls(EventExecutor loop) {
    this.loop = loop;
    this.responding = new EventLoopTask(loop, this::respondAll);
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

  /// Schedules the response to a call. Any thread.
  void respond(Runnable response) {
    responses.add(response);
    responding.request();
  }

  private void respondAll() {
    for (int i = 0; i < MAX_RESPONSES; i++) {
      Runnable next = responses.poll();
      if (next == null) {
        return;
      }
      next.run();
    }
    responding.request();
  }
}

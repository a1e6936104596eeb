package dengine.grpc.admin;

import dengine.api.Admin;
import dengine.api.RateLimitedException;
import dengine.grpc.call.Calls;
import dengine.grpc.call.WireError;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Streams a state and every change of it to a bounded number of callers: the members, or the
/// lifecycle of the node. Any thread.
final class StateFeed<S> implements AutoCloseable {

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private final int maxCallers;
  private final String what;
  private final Function<Consumer<S>, Admin.Watching> source;
  private final Predicate<S> last;
  private final Supplier<Optional<S>> lastState;
  private final Semaphore free;
  private final Set<Stream<?>> open = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /// @param maxCallers the maximum number of concurrent callers
  /// @param what name of the state, for error messages
  /// @param source subscribes to the state; may block
  /// @param last whether a state is the last one; the call ends after it
  /// @param lastState the last state for callers when the services are closed before that, if any
  StateFeed(
      int maxCallers,
      String what,
      Function<Consumer<S>, Admin.Watching> source,
      Predicate<S> last,
      Supplier<Optional<S>> lastState) {
    this.maxCallers = maxCallers;
    this.what = what;
    this.source = source;
    this.last = last;
    this.lastState = lastState;
    this.free = new Semaphore(maxCallers);
  }

  /// Streams the current state and every change of it, until either side ends the call.
  <R> void open(StreamObserver<R> caller, Function<S, R> body) {
    ServerCallStreamObserver<R> call = Calls.serverSide(caller);
    if (!free.tryAcquire()) {
      caller.onError(
          WireError.of(
                  new RateLimitedException(
                      "too many watchers: " + maxCallers + " callers are already watching " + what,
                      RETRY_AFTER))
              .asDetailedStatus());
      return;
    }
    Stream<R> stream = new Stream<>(call, body);
    open.add(stream);
    if (closed) {
      stream.end(lastState.get());
    }
    Thread.ofPlatform().daemon().name("dengine-admin").start(stream::begin);
  }

  /// Ends all streams.
  @Override
  public void close() {
    closed = true;
    open.forEach(stream -> stream.end(lastState.get()));
  }

  /// The stream of one caller. States that the caller does not read yet wait here; when there are
  /// too many, only the newest is kept.
  ///
  /// The engine reports states on one thread, and the network reports on another that it can send
  /// again. The lock is held only while waiting states are handed over.
  private final class Stream<R> {

    /// The maximum number of states that wait for one caller.
    static final int MAX_WAITING = 64;

    private final ServerCallStreamObserver<R> caller;
    private final Function<S, R> body;
    private final Deque<S> waiting = new ArrayDeque<>();
    private Admin.@Nullable Watching watching;
    private boolean isOver;

    /// Must be created while the call's handler runs: only then handlers may be set.
    Stream(ServerCallStreamObserver<R> caller, Function<S, R> body) {
      this.caller = caller;
      this.body = body;
      caller.setOnCancelHandler(this::stop);
      caller.setOnReadyHandler(this::drain);
    }

    /// Subscribes to the state; may block.
    void begin() {
      Admin.Watching begun;
      try {
        begun = source.apply(this::accept);
      } catch (RuntimeException failure) {
        endWith(Optional.empty(), WireError.of(failure).asDetailedStatus());
        return;
      }
      boolean tooLate;
      synchronized (this) {
        watching = begun;
        tooLate = isOver;
      }
      if (tooLate) {
        begun.close();
      }
    }

    private void accept(S now) {
      if (last.test(now)) {
        end(Optional.of(now));
      } else {
        add(now);
      }
    }

    private synchronized void add(S now) {
      if (waiting.size() == MAX_WAITING) {
        waiting.clear();
      }
      waiting.add(now);
      drain();
    }

    private synchronized void drain() {
      while (!isOver && !waiting.isEmpty() && caller.isReady()) {
        caller.onNext(body.apply(waiting.remove()));
      }
    }

    /// Ends the call with a status.
    ///
    /// @param last sent before, even to a caller that is behind
    void end(Optional<S> last) {
      endWith(
          last, Status.UNAVAILABLE.withDescription("the node is stopping").asRuntimeException());
    }

    /// In one step: between two, a waiting state could follow the last one.
    private void endWith(Optional<S> last, Throwable status) {
      synchronized (this) {
        if (!isOver) {
          isOver = true;
          last.map(body).ifPresent(caller::onNext);
          caller.onError(status);
        }
      }
      stop();
    }

    private void stop() {
      Admin.Watching begun;
      synchronized (this) {
        isOver = true;
        waiting.clear();
        begun = watching;
      }
      if (begun != null) {
        begun.close();
      }
      if (open.remove(this)) {
        free.release();
      }
    }
  }
}

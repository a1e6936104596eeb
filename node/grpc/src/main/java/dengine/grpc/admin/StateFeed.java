package dengine.grpc.admin;

import dengine.api.Admin;
import dengine.api.RateLimitedException;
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

  private final int most;
  private final String what;
  private final Function<Consumer<S>, Admin.Watching> source;
  private final Predicate<S> last;
  private final Supplier<Optional<S>> lastState;
  private final Semaphore free;
  private final Set<Stream<S, ?>> open = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /// @param most number of callers at a time
  /// @param what name of the state, for error messages
  /// @param source subscribes to the state; may block
  /// @param last whether a state is the last one; the call ends after it
  /// @param lastState the last state for callers when the services are closed before that, if any
  StateFeed(
      int most,
      String what,
      Function<Consumer<S>, Admin.Watching> source,
      Predicate<S> last,
      Supplier<Optional<S>> lastState) {
    this.most = most;
    this.what = what;
    this.source = source;
    this.last = last;
    this.lastState = lastState;
    this.free = new Semaphore(most);
  }

  /// Streams the present state and every change of it, until either side ends the call.
  <R> void open(StreamObserver<R> caller, Function<S, R> body) {
    if (!(caller instanceof ServerCallStreamObserver<R> call)) {
      throw new IllegalArgumentException("not a server's call: " + caller);
    }
    if (!free.tryAcquire()) {
      caller.onError(
          WireError.of(
                  new RateLimitedException(
                      "too many: " + most + " callers that watch " + what, RETRY_AFTER))
              .asDetailedStatus());
      return;
    }
    Stream<S, R> stream = new Stream<>(call, body, last, stopping(), this::ended);
    open.add(stream);
    if (closed) {
      stream.end(lastState.get(), stopping());
    }
    Thread.startVirtualThread(() -> stream.begin(source));
  }

  private void ended(Stream<S, ?> stream) {
    if (open.remove(stream)) {
      free.release();
    }
  }

  private static Status stopping() {
    return Status.UNAVAILABLE.withDescription("the node is stopping");
  }

  /// Ends all streams.
  @Override
  public void close() {
    closed = true;
    open.forEach(stream -> stream.end(lastState.get(), stopping()));
  }

  /// The stream of one caller. States that the caller does not read yet wait here; when there are
  /// too many, only the newest is kept.
  ///
  /// The engine reports states on one thread, and the network on another that there is room. The
  /// lock is held only while waiting states are handed over.
  private static final class Stream<S, R> {

    /// Most states that wait for one caller.
    static final int MAX_WAITING = 64;

    private final ServerCallStreamObserver<R> caller;
    private final Function<S, R> body;
    private final Predicate<S> last;
    private final Status afterLast;
    private final Consumer<Stream<S, ?>> ended;
    private final Deque<S> waiting = new ArrayDeque<>();
    private Admin.@Nullable Watching watching;
    private boolean isOver;

    /// Must be created while the call's handler runs: only then handlers may be set.
    ///
    /// @param last whether a state is the last one
    /// @param afterLast status that ends the call after it
    /// @param ended called at least once when the stream has ended
    Stream(
        ServerCallStreamObserver<R> caller,
        Function<S, R> body,
        Predicate<S> last,
        Status afterLast,
        Consumer<Stream<S, ?>> ended) {
      this.caller = caller;
      this.body = body;
      this.last = last;
      this.afterLast = afterLast;
      this.ended = ended;
      caller.setOnCancelHandler(this::stop);
      caller.setOnReadyHandler(this::drain);
    }

    /// Subscribes to the state; may block.
    void begin(Function<Consumer<S>, Admin.Watching> source) {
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
        end(Optional.of(now), afterLast);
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
    void end(Optional<S> last, Status status) {
      endWith(last, status.asRuntimeException());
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
      ended.accept(this);
    }
  }
}

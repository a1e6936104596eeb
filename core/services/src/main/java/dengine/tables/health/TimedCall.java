package dengine.tables.health;

import dengine.tables.call.CallObserver;
import dengine.tables.call.Outcome;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A command or a query on the node that has received it. When it ends, it is counted, and a slow
/// one of a local caller is logged. The ports log those of remote callers. Thread-safe.
public final class TimedCall {
  /// The trace of the thread that has begun the call.
  public final String trace;

  private final CallObserver observer;
  private final CommandStats stats;
  private final Class<?> request;
  private final boolean isQuery;
  private final boolean isLocal;
  private final long start = System.nanoTime();

  TimedCall(
      CallObserver observer,
      CommandStats stats,
      Class<?> request,
      boolean isQuery,
      boolean isLocal) {
    this.trace = observer.current();
    this.observer = observer;
    this.stats = stats;
    this.request = request;
    this.isQuery = isQuery;
    this.isLocal = isLocal;
  }

  /// Ends the call when a future completes, and returns that future.
  public CompletableFuture<Outcome> track(CompletableFuture<Outcome> outcome) {
    var unused = outcome.whenComplete(this::end);
    return outcome;
  }

  /// Ends the call.
  ///
  /// @param outcome null if the call has failed without one
  public void end(@Nullable Outcome outcome, @Nullable Throwable failure) {
    long nanos = System.nanoTime() - start;
    stats.ended(nanos, outcome);
    if (isLocal && observer.isSlow(nanos)) {
      try (var unused = observer.enter(trace)) {
        observer.slowRequest(
            "local", isQuery, CallObserver.describe(request), result(outcome, failure), nanos);
      }
    }
  }

  /// Names the caller's exception, as the gRPC port does. Its message may contain users' data.
  private static String result(@Nullable Outcome outcome, @Nullable Throwable failure) {
    if (failure != null) {
      return failure.getClass().getSimpleName().replace("Exception", "");
    }
    return switch (outcome) {
      case Outcome.Rejected unused -> "CommandRejected";
      case Outcome.Failed unused -> "ServiceFailed";
      case Outcome.KeyReused reused -> result(null, reused.toException());
      case null, default -> "ok";
    };
  }
}

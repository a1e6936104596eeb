package dengine.embedded.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Adapts a [ReadScheduler] to a linearizable read of a [dengine.engine.Node], which takes a lookup
/// and its executor. Once the read is confirmed, the executor schedules the real lookup, and then
/// runs the node's task, which gets the outcome and checks the term. A lookup that moves to another
/// thread therefore needs no second confirmation.
final class ScheduledLookup<T> implements Supplier<T>, Executor {

  private final Supplier<T> lookup;
  private final ReadScheduler scheduler;

  /// Replaced if the node repeats the read in a new term.
  private volatile CompletableFuture<T> outcome = new CompletableFuture<>();

  ScheduledLookup(Supplier<T> lookup, ReadScheduler scheduler) {
    this.lookup = lookup;
    this.scheduler = scheduler;
  }

  @Override
  public void execute(Runnable task) {
    CompletableFuture<T> submitted = scheduler.submit(lookup);
    outcome = submitted;
    var unused = submitted.whenComplete((value, failure) -> task.run());
  }

  @Override
  public T get() {
    CompletableFuture<T> done = outcome;
    if (!done.isCompletedExceptionally()) {
      return done.resultNow();
    }
    Throwable failure = done.exceptionNow();
    if (failure instanceof Error error) {
      throw error;
    }
    throw failure instanceof RuntimeException known ? known : new IllegalStateException(failure);
  }
}

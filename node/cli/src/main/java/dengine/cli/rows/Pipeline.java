package dengine.cli.rows;

import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/// Packs rows into chunks, and keeps a few of them in flight if the [Pace] allows it. Results are
/// handled in their order, on the thread that owns the pipeline.
final class Pipeline<T> {
  static final int MAX_IN_FLIGHT = 4;

  private final int width;
  private final Pace pace;
  private final Function<Chunk, T> call;
  private final Consumer<T> results;
  private final Deque<Future<T>> inFlight = new ArrayDeque<>();

  /// @param width the most calls in flight
  Pipeline(int width, Pace pace, Function<Chunk, T> call, Consumer<T> results) {
    this.width = width;
    this.pace = pace;
    this.call = call;
    this.results = results;
  }

  /// Sends all groups. No call is in flight afterwards, even after a failure.
  ///
  /// @param abort makes the other calls end soon, after a failure or an interrupt
  void run(Stream<List<Row>> groups, Runnable abort) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        pack(groups.iterator(), threads);
        awaitAllBut(0);
      } catch (InterruptedException e) {
        // The flag stays clear, so that the calls in flight can finish and be counted.
        abort.run();
        throw new CommandException(ExitCode.NEGATIVE, "interrupted");
      } catch (RuntimeException failure) {
        abort.run();
        throw failure;
      }
    }
  }

  private void pack(Iterator<List<Row>> groups, ExecutorService threads)
      throws InterruptedException {
    List<List<Row>> packed = new ArrayList<>();
    int rows = 0;
    long bytes = 0;
    while (groups.hasNext()) {
      List<Row> group = groups.next();
      long size = 0;
      for (Row row : group) {
        size += row.change().getSerializedSize();
      }
      if (rows + group.size() > Chunk.MAX_ROWS || bytes + size > Chunk.MAX_BYTES) {
        send(packed, threads);
        packed = new ArrayList<>();
        rows = 0;
        bytes = 0;
      }
      packed.add(group);
      rows += group.size();
      bytes += size;
    }
    send(packed, threads);
  }

  private void send(List<List<Row>> groups, ExecutorService threads) throws InterruptedException {
    if (!groups.isEmpty()) {
      awaitAllBut(width - 1);
      if (pace.isInUse()) {
        awaitAllBut(0);
        pace.rest();
      }
      inFlight.add(threads.submit(() -> pace.time(() -> call.apply(new Chunk(groups)))));
    }
  }

  private void awaitAllBut(int calls) throws InterruptedException {
    try {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      while (inFlight.size() > calls) {
        results.accept(inFlight.remove().get());
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e);
    }
  }
}

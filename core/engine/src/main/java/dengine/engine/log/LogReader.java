package dengine.engine.log;

import dengine.engine.application.CommittedEntries;
import dengine.engine.event.EventQueue;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.LogStore;
import dengine.raft.Effect;
import dengine.raft.Event;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/// Reads older entries from disk, on a dedicated thread instead of the event loop's. The core
/// requests at most one read per peer and one for the state machine at a time, and the archive
/// requests one more, so the queue needs no bound of its own.
public final class LogReader {

  private final LogStore log;
  private final EventQueue loop;
  private final ConcurrentLinkedQueue<Runnable> queue = new ConcurrentLinkedQueue<>();
  private final Execution.Worker worker;

  public LogReader(String name, LogStore log, Clock clock, Execution execution, EventQueue loop) {
    this.log = log;
    this.loop = loop;
    this.worker = execution.worker(name, clock, this::round);
  }

  public void start() {
    worker.start();
  }

  public void submit(Effect.ReadEntries read) {
    queue.add(
        () ->
            loop.post(
                new Event.EntriesRead(
                    read.reader(),
                    read.from(),
                    log.read(read.from(), read.upTo(), read.maxBytes())),
                false));
    worker.wake();
  }

  /// Reads entries that the core may compact meanwhile.
  ///
  /// @param bounds what the core has now, without entries
  public void submit(
      LogFloor floor,
      CommittedEntries bounds,
      long from,
      int maxBytes,
      Consumer<CommittedEntries> result) {
    queue.add(() -> result.accept(floor.read(log, bounds, from, maxBytes)));
    worker.wake();
  }

  /// Stops after the requested reads.
  public void close() {
    worker.close();
  }

  private long round() {
    Runnable read = queue.poll();
    while (read != null) {
      // A callback that ran on this thread may have left its interrupt flag set.
      Thread.interrupted();
      run(read);
      read = queue.poll();
    }
    return Long.MAX_VALUE;
  }

  private void run(Runnable read) {
    try {
      read.run();
    } catch (Throwable failure) {
      // Rule L10: a read error is not the end of the data.
      loop.post(new Event.StorageFailed(failure), false);
    }
  }
}

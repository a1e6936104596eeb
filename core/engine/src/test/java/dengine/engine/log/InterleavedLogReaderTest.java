package dengine.engine.log;

import dengine.engine.ModelledExecution;
import dengine.engine.event.EventQueue;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.StorageException;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Event;
import dengine.raft.Position;
import java.nio.file.Path;
import java.util.List;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker interleaves the event loop, which requests entries and then closes the reader,
/// with the reader's rounds.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedLogReaderTest {

  private static final int INVOCATIONS = ModelThreads.invocations(200);

  @Test
  void eachReadIsCompletedOnceInOrderWithoutAnotherCall() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelThreads carrier = new ModelThreads();
          Shelf shelf = new Shelf();
          LogReader reader = reader(carrier, shelf);
          ModelThreads.run(carrier, reader::start, () -> askForFour(reader));
          shelf.mustHaveCompletedFour();
        });
  }

  @Test
  void readsRequestedBeforeCloseAreCompleted() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelThreads carrier = new ModelThreads();
          Shelf shelf = new Shelf();
          LogReader reader = reader(carrier, shelf);
          ModelThreads.run(
              carrier,
              () -> {
                askForFour(reader);
                reader.close();
                shelf.mustHaveCompletedFour();
              });
          shelf.mustHaveCompletedFour();
        });
  }

  private static LogReader reader(ModelThreads carrier, Shelf shelf) {
    ModelledExecution threads = new ModelledExecution(carrier);
    LogReader reader = new LogReader("reader", shelf, threads, threads, shelf);
    ModelThreads.share(reader, shelf);
    return reader;
  }

  /// The third one fails.
  private static void askForFour(LogReader reader) {
    for (int from = 1; from <= 4; from++) {
      reader.submit(new Effect.ReadEntries(1, from, from, 1));
    }
  }

  /// A log, and the results of its reads. Plain fields on purpose: they are correct only if rounds
  /// never overlap.
  private static final class Shelf implements LogStore, EventQueue {
    private long read;
    private long completed;
    private boolean wrong;

    @Override
    public List<Entry> read(long from, long upTo, long maxBytes) {
      wrong |= from != completed + 1;
      read = from;
      if (from == 3) {
        throw new StorageException.Corrupt(Path.of("log"), 0, "broken");
      }
      return List.of(new Entry(from, 1, 0, Entry.Kind.COMMAND, new byte[0]));
    }

    @Override
    public void post(Event event, boolean inline) {
      switch (event) {
        case Event.EntriesRead(int reader, long from, List<Entry> entries) ->
            wrong |= reader != 1 || from != read || entries.getFirst().index() != from;
        case Event.StorageFailed unused -> wrong |= read != 3;
        default -> wrong = true;
      }
      completed++;
    }

    void mustHaveCompletedFour() {
      if (wrong || completed != 4) {
        throw new AssertionError("completed " + completed + ", in order: " + !wrong);
      }
    }

    @Override
    public Recovered recovered() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void append(List<Effect.Persist> changes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void compact(Position upTo) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void force() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void postAndComplete(Event event, Runnable completions) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}

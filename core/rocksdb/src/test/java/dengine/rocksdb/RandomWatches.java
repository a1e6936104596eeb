package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.testing.SteppedExecution;
import dengine.kv.KeyValueStore;
import dengine.kv.dispatch.SharedChange;
import dengine.kv.dispatch.Watcher;
import dengine.kv.dispatch.Watches;
import dengine.kv.history.PastChanges;
import dengine.kv.watch.WatchLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Watches of both kinds on one store, which start anywhere in its history and read at their own
/// pace. Each must get exactly the changes of the [HistoryModel], and may only end if the history
/// was compacted past it. The ring of recent changes is tiny, so they often need the history.
final class RandomWatches {

  private final SteppedExecution execution = new SteppedExecution();
  private final KeyValueStore store;
  private final HistoryModel model;
  private final Random random;
  private final Watches watches;
  private final List<Reader> readers = new ArrayList<>();

  RandomWatches(KeyValueStore store, HistoryModel model, Random random) {
    this.store = store;
    this.model = model;
    this.random = random;
    WatchLimits limits = WatchLimits.DEFAULT.withHistory(1 + random.nextInt(40), 1 << 20);
    watches =
        new Watches(
            "watch",
            limits,
            MemoryBudget.wholeHeap(),
            store.revision(),
            execution,
            execution,
            random);
    watches.readPastFrom(
        new PastChanges(
            store.history()::current,
            (key, revision) ->
                store.query(RangeQuery.of(KeyRange.only(key)).at(revision)).entries().stream()
                    .findFirst()
                    .orElse(null)));
    store.tell(watches.recorder());
  }

  /// Starts a watch, and lets some of the others read.
  void step(KeyRange keys) {
    long from = random.nextLong(Math.max(1, store.history().oldestChanges()), store.revision() + 3);
    readers.add(
        random.nextBoolean() ? new NativeReader(keys, from) : new RevisionReader(keys, from));
    execution.settle();
    for (Reader reader : readers) {
      if (random.nextInt(4) == 0) {
        reader.read(random.nextInt(20));
      }
    }
  }

  /// Lets all watches read to the end, checks them, and returns the number of their events.
  int finish() {
    int events = 0;
    for (Reader reader : readers) {
      reader.read(Integer.MAX_VALUE);
      events += reader.check();
    }
    watches.close();
    return events;
  }

  private abstract class Reader {
    final KeyRange keys;
    final long from;
    final List<WatchEvent> events = new ArrayList<>();
    WatchEvent.@Nullable Canceled canceled;

    Reader(KeyRange keys, long from) {
      this.keys = keys;
      this.from = from;
    }

    abstract void read(int count);

    abstract WatchEvent expected(HistoryModel.Change change);

    int check() {
      List<WatchEvent> expected =
          model.changes(keys, from, Long.MAX_VALUE).stream().map(this::expected).toList();
      if (canceled == null) {
        assertThat(events).as("%s from %d", keys, from).isEqualTo(expected);
      } else {
        assertThat(canceled.reason()).isEqualTo(WatchEvent.Reason.COMPACTED);
        assertThat(canceled.revision() + 1).isLessThan(store.history().oldestChanges());
        assertThat(events)
            .isEqualTo(expected.subList(0, events.size()))
            .hasSizeGreaterThanOrEqualTo(model.changes(keys, from, canceled.revision()).size());
      }
      return events.size();
    }
  }

  private final class NativeReader extends Reader {
    private final Watch watch;

    NativeReader(KeyRange keys, long from) {
      super(keys, from);
      WatchOptions options =
          WatchOptions.DEFAULT.from(from).withPreviousValues().bufferSize(1 + random.nextInt(8));
      watch = watches.watchRange(keys, options, () -> true).join();
    }

    @Override
    void read(int count) {
      for (int i = 0; i < count && canceled == null; i++) {
        execution.settle();
        WatchEvent event = watch.poll(Duration.ZERO).orElse(null);
        if (event == null) {
          return;
        } else if (event instanceof WatchEvent.Canceled last) {
          canceled = last;
        } else {
          events.add(event);
        }
      }
    }

    @Override
    WatchEvent expected(HistoryModel.Change change) {
      return change.event();
    }
  }

  /// Takes whole revisions with their records, as the watches of etcd's clients do.
  private final class RevisionReader extends Reader {
    private int credit;
    private long completeUpTo;

    RevisionReader(KeyRange keys, long from) {
      super(keys, from);
      Watcher watcher =
          new Watcher(keys, from) {
            @Override
            protected boolean isReady() {
              return credit > 0;
            }

            @Override
            protected int accept(List<SharedChange> changes, long upTo) {
              return credit > 0 ? take(changes, upTo) : 0;
            }

            @Override
            protected void cancel(WatchEvent.Canceled last) {
              canceled = last;
            }
          };
      watches.dispatch().execute(() -> watches.dispatch().add(watcher));
    }

    private int take(List<SharedChange> changes, long upTo) {
      List<WatchEvent> taken = changes.stream().map(this::event).toList();
      assertThat(changes).allMatch(one -> one.revision() > completeUpTo && one.revision() <= upTo);
      events.addAll(taken);
      completeUpTo = upTo;
      credit--;
      return changes.size();
    }

    private WatchEvent event(SharedChange change) {
      Entry written = change.after();
      if (written != null) {
        model.checkWritten(written);
      }
      Entry before = change.before();
      return new HistoryModel.Change(
              change.revision(),
              change.key(),
              written == null ? null : written.value(),
              before == null ? null : before.value(),
              false)
          .event();
    }

    @Override
    void read(int count) {
      credit = count;
      watches.dispatch().wake();
      execution.settle();
    }

    @Override
    WatchEvent expected(HistoryModel.Change change) {
      return new HistoryModel.Change(
              change.revision(), change.key(), change.value(), change.previous(), false)
          .event();
    }
  }
}

package dengine.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.KeyValue;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchEvent.Reason;
import dengine.api.WatchOptions;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.testing.SteppedExecution;
import dengine.fixtures.TestSeed;
import dengine.kv.apply.ExpiryBudget;
import dengine.kv.command.Command;
import dengine.kv.dispatch.Watched;
import dengine.kv.dispatch.Watches;
import dengine.kv.memory.KvStore;
import dengine.kv.watch.WatchLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The events of watches, for any store: random commands, watches that begin and end at random, and
/// restored snapshots, compared with a simple model. Rerun a failure with `-Dseed=...`.
@SuppressWarnings("missing-explicit-ctor") // extended in the packages of other stores
public abstract class WatchConformance extends ModelConformance {

  private static final int ROUNDS = TestSeed.count(40);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  @Test
  @Tag("slow")
  void deliversEachChangeOnceAndInOrderOrEndsTheWatch() {
    long first = TestSeed.get();
    int overflows = 0;
    int compacted = 0;
    int rejected = 0;
    for (int round = 0; round < ROUNDS; round++) {
      Run run = new Run(first + round);
      try {
        run.run();
      } catch (Throwable failed) {
        throw new AssertionError("-Dseed=" + (first + round), failed);
      }
      overflows += run.overflows;
      compacted += run.compacted;
      rejected += run.rejected;
    }
    assertThat(overflows).as("watches that were too slow").isPositive();
    assertThat(compacted).as("watches that a snapshot ended").isPositive();
    assertThat(rejected).as("watches that began too far in the past").isPositive();
  }

  private final class Run {

    private final Random random;
    private final SteppedExecution execution = new SteppedExecution();
    private final ChangeModel model;
    private final KvStore source;
    private final KeyValueStore follower;
    private final Watches watches;
    private final List<Reader> readers = new ArrayList<>();
    private final double ttls;

    /// Revision of the last snapshot that the follower restored: it has no changes up to there.
    private long restoredAt;

    private int overflows;
    private int compacted;
    private int rejected;

    Run(long seed) {
      random = new Random(seed);
      ttls = random.nextInt(3) * 0.3;
      ExpiryBudget budget = budget(random);
      model = new ChangeModel(budget);
      source = new KvStore(Limits.DEFAULT, budget);
      follower = open(budget);
      int history = 1 << random.nextInt(12);
      WatchLimits limits =
          WatchLimits.DEFAULT
              .withHistory(history, random.nextBoolean() ? 1 << 20 : 1 << (8 + random.nextInt(8)))
              .withBuffer(1 << random.nextInt(9), 1 << (6 + random.nextInt(12)))
              .withProgressInterval(INTERVAL);
      watches =
          new Watches("watch", limits, MemoryBudget.wholeHeap(), 0, execution, execution, random);
      follower.tell(watches.recorder());
    }

    void run() {
      for (int i = 0; i < 150; i++) {
        TestBatch batch = batch();
        source.apply(batch);
        if (random.nextInt(40) == 0) {
          source.apply(batch());
          Snapshots.restore(follower, Snapshots.take(source), model.revision);
          restoredAt = model.revision;
        } else {
          follower.apply(batch);
        }
        if (random.nextInt(3) == 0) {
          execution.settle();
        }
        if (readers.size() < 8 && random.nextInt(4) == 0) {
          begin(0);
        }
        readers.removeIf(reader -> reader.take(random.nextInt(40)));
        if (random.nextInt(20) == 0) {
          execution.pass(INTERVAL);
        }
      }
      finish();
    }

    /// Takes all events: they must be complete, with progress up to the end.
    private void finish() {
      execution.settle();
      readers.removeIf(reader -> reader.take(Integer.MAX_VALUE));
      execution.settle();
      readers.removeIf(reader -> reader.take(Integer.MAX_VALUE));
      execution.pass(INTERVAL.multipliedBy(2));
      readers.removeIf(reader -> reader.take(Integer.MAX_VALUE));
      for (Reader reader : readers) {
        assertThat(reader.events).isEqualTo(reader.expected(Long.MAX_VALUE));
        if (reader.from <= model.revision + 1) {
          assertThat(reader.progress).isEqualTo(model.revision);
        }
        reader.watch.close();
      }
      execution.settle();
      assertThat(watches.activity().watchers()).isZero();
      watches.close();
    }

    private void begin(long resume) {
      long from =
          resume > 0 ? resume : random.nextBoolean() ? 0 : 1 + random.nextLong(model.revision + 5);
      boolean previous = random.nextInt(3) == 0;
      Watched what = watched();
      WatchOptions options = new WatchOptions(from, previous, random.nextInt(3));
      try {
        Watch watch = watches.watch(what, options).join();
        assertThat(watch.revision()).isEqualTo(from == 0 ? model.revision : from - 1);
        assertThat(from == 0 || from > restoredAt).isTrue();
        readers.add(new Reader(what, previous, watch));
      } catch (CompletionException e) {
        assertThat(e.getCause()).isInstanceOf(CompactedException.class);
        rejected++;
        CompactedException rejection = (CompactedException) e.getCause();
        assertThat(rejection.oldestRevision()).isGreaterThan(from);
        Watch oldest =
            watches.watch(what, new WatchOptions(rejection.oldestRevision(), previous, 0)).join();
        readers.add(new Reader(what, previous, oldest));
      }
    }

    private Watched watched() {
      Bytes key = key();
      if (random.nextBoolean()) {
        return Watched.key(key);
      }
      String text = key.text();
      return text.startsWith("/")
          ? Watched.prefix(Bytes.of(text.substring(0, text.lastIndexOf('/') + 1)))
          : Watched.prefix(Bytes.of("/"));
    }

    private TestBatch batch() {
      TestBatch batch = new TestBatch(model.revision + 1);
      int size = 1 + random.nextInt(random.nextInt(10) == 0 ? 300 : 8);
      for (int i = 0; i < size; i++) {
        if (random.nextInt(30) == 0) {
          batch.add(new byte[0]);
          model.applyNoCommand();
        } else {
          Command command = command();
          batch.add(command.encode());
          model.apply(command);
        }
      }
      return batch;
    }

    private Command command() {
      Bytes key = key();
      long ttl = random.nextDouble() < ttls ? 1 + random.nextInt(100) : 0;
      return switch (random.nextInt(6)) {
        case 0, 1 -> new Command.Delete(key);
        case 2 -> new Command.CompareAndSwap(key, Optional.empty(), value(), ttl);
        case 3 -> new Command.CompareAndSwap(key, Optional.of(value()), value(), ttl);
        default -> new Command.Put(key, value(), ttl);
      };
    }

    private Bytes key() {
      StringBuilder key = new StringBuilder(random.nextInt(8) == 0 ? "x" : "");
      for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
        key.append('/').append((char) ('a' + random.nextInt(2)));
      }
      return Bytes.of(random.nextInt(8) == 0 ? key + "/" : key.toString());
    }

    private Bytes value() {
      return Bytes.of("v".repeat(random.nextInt(3)));
    }

    /// Takes the events of one watch, and compares them with the model.
    private final class Reader {

      private final Watched what;
      private final boolean previous;
      private final Watch watch;
      private final long from;
      private final List<WatchEvent> events = new ArrayList<>();
      private long progress;

      Reader(Watched what, boolean previous, Watch watch) {
        this.what = what;
        this.previous = previous;
        this.watch = watch;
        this.from = watch.revision() + 1;
      }

      /// Takes some events.
      ///
      /// @return whether the watch has ended
      boolean take(int max) {
        for (int i = 0; i < max; i++) {
          execution.settle();
          WatchEvent event = watch.poll(Duration.ZERO).orElse(null);
          if (event == null) {
            return false;
          }
          if (takeOne(event)) {
            return true;
          }
        }
        return false;
      }

      /// @return whether the event was the last one
      private boolean takeOne(WatchEvent event) {
        return switch (event) {
          case WatchEvent.Change change -> {
            events.add(change);
            yield false;
          }
          case WatchEvent.Progress(long revision) -> {
            assertThat(revision).isBetween(progress, model.revision);
            progress = revision;
            assertCompleteUpTo(revision);
            yield false;
          }
          case WatchEvent.Canceled canceled -> {
            checkEnd(canceled);
            yield true;
          }
        };
      }

      private void checkEnd(WatchEvent.Canceled last) {
        assertThat(last.revision()).isBetween(from - 1, model.revision + 4);
        assertCompleteUpTo(last.revision());
        if (last.reason() == Reason.BUFFER_OVERFLOW) {
          overflows++;
        } else {
          assertThat(last.reason()).isEqualTo(Reason.COMPACTED);
          assertThat(from).isLessThanOrEqualTo(restoredAt);
          assertThat(last.oldest()).isLessThanOrEqualTo(restoredAt + 1);
          compacted++;
        }
      }

      /// The events so far are the first ones of the model, and complete up to this revision.
      private void assertCompleteUpTo(long revision) {
        List<WatchEvent> all = expected(Long.MAX_VALUE);
        assertThat(events).isEqualTo(all.subList(0, Math.min(events.size(), all.size())));
        assertThat(events.stream().filter(e -> e.revision() <= revision).toList())
            .isEqualTo(expected(revision));
      }

      private List<WatchEvent> expected(long upTo) {
        return model.changes.stream()
            .filter(c -> c.revision() >= from && c.revision() <= upTo && concerns(c.key()))
            .map(this::asAskedFor)
            .toList();
      }

      private boolean concerns(Bytes key) {
        return what.prefix() ? key.startsWith(what.bytes()) : key.equals(what.bytes());
      }

      private WatchEvent asAskedFor(WatchEvent.Change change) {
        if (previous) {
          return change;
        }
        return switch (change) {
          case WatchEvent.Put(long revision, Bytes key, Bytes value, var unusedPrevious) ->
              new WatchEvent.Put(revision, key, value, Optional.empty());
          case WatchEvent.Delete(long revision, Bytes key, var unusedPrevious, boolean expired) ->
              new WatchEvent.Delete(revision, key, Optional.empty(), expired);
        };
      }
    }
  }

  /// The changes that commands make, recorded in the simplest possible way.
  private static final class ChangeModel {

    private final ModelStore store;

    /// All changes so far.
    final List<WatchEvent.Change> changes = new ArrayList<>();

    long revision;

    ChangeModel(ExpiryBudget budget) {
      store = new ModelStore(budget);
    }

    /// Applies an entry that is not a command.
    void applyNoCommand() {
      revision++;
      addExpired(store.applyNoCommand(TestBatch.timeOf(revision)));
    }

    void apply(Command command) {
      revision++;
      long time = TestBatch.timeOf(revision);
      addExpired(store.beforeCommand(command.key(), time));
      Optional<Bytes> before = value(command.key());
      store.execute(command, revision, time);
      KeyValue after = store.content.get(command.key());
      if (after == null && before.isPresent()) {
        changes.add(new WatchEvent.Delete(revision, command.key(), before, false));
      } else if (after != null && after.modRevision() == revision) {
        changes.add(new WatchEvent.Put(revision, command.key(), after.value(), before));
      }
    }

    private Optional<Bytes> value(Bytes key) {
      return Optional.ofNullable(store.content.get(key)).map(KeyValue::value);
    }

    private void addExpired(List<KeyValue> expired) {
      for (KeyValue entry : expired) {
        Optional<Bytes> before = Optional.of(entry.value());
        changes.add(new WatchEvent.Delete(revision, entry.key(), before, true));
      }
    }
  }
}

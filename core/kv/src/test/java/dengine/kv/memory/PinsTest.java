package dengine.kv.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.jetbrains.lincheck.datastructures.verifier.EpsilonVerifier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Pins of more readers than there are cells: one after the other, on real threads, and under a
/// model checker that runs readers and a writer in every order it can think of.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
public class PinsTest {

  /// No reader works at a revision as high as this.
  private static final long NEVER = 1000;

  @Test
  void moreReadersThanCellsArePinnedToo() {
    Pins pins = new Pins();
    List<Integer> taken = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      taken.add(pins.pin(1000 - i));
    }

    assertThat(pins.oldest(2000)).isEqualTo(801);
    assertThat(taken).doesNotHaveDuplicates();

    taken.forEach(pins::release);
    assertThat(pins.oldest(2000)).isEqualTo(2000);
  }

  @Test
  @Timeout(60)
  void noRevisionIsFreedThatOneOfManyReadersWorksAt() throws Exception {
    new Threads().run();
  }

  @Test
  @Tag("slow")
  void theWriterKeepsWhatReadersNeedWhoCompeteForOneCell() {
    check(OneCellFree.class);
  }

  @Test
  @Tag("slow")
  void theWriterKeepsWhatReadersNeedWhoFindNoCellFree() {
    check(NoCellFree.class);
  }

  private static void check(Class<? extends Crowd> crowd) {
    new ModelCheckingOptions()
        .iterations(8)
        .invocationsPerIteration(100)
        .threads(3)
        .actorsPerThread(2)
        .actorsBefore(0)
        .actorsAfter(0)
        .verifier(EpsilonVerifier.class)
        .minimizeFailedScenario(false)
        .check(crowd);
  }

  /// Forty readers against a writer that frees all revisions before the oldest pinned one.
  private static final class Threads {

    private static final int READERS = 40;
    private static final int ROUNDS = 300;

    // A new object each round, so that many readers find no cell at once, and no overflow yet.
    private final CyclicBarrier begin = new CyclicBarrier(READERS, () -> this.pins = new Pins());
    private final CyclicBarrier allHavePinned = new CyclicBarrier(READERS);
    private volatile Pins pins = new Pins();
    private volatile long published = 1;
    private volatile long freed;
    private volatile boolean over;

    void run() throws Exception {
      List<Future<Long>> readers = new ArrayList<>();
      try (ExecutorService threads = Executors.newCachedThreadPool()) {
        Future<?> writer = threads.submit(this::write);
        for (int i = 0; i < READERS; i++) {
          readers.add(threads.submit(this::maxFreedWhileReading));
        }
        try {
          for (Future<Long> worst : readers) {
            assertThat(worst.get()).as("revisions too many").isNotPositive();
          }
        } finally {
          over = true;
        }
        writer.get();
      }
      assertThat(pins.oldest(Long.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
    }

    private void write() {
      while (!over) {
        long now = published + 1;
        published = now;
        freed = pins.oldest(now) - 1;
      }
    }

    /// How far the freed revisions reached beyond those that this reader can do without.
    private long maxFreedWhileReading() throws Exception {
      long worst = Long.MIN_VALUE;
      for (int round = 0; round < ROUNDS; round++) {
        begin.await();
        int pin = pins.pin(published);
        long readAt = published;
        allHavePinned.await();
        worst = Math.max(worst, freed - readAt + 1);
        pins.release(pin);
      }
      return worst;
    }
  }

  record Reader(int pin, long readsAt) {}

  /// One cell is free; readers come and go.
  public static final class OneCellFree extends Crowd {
    public OneCellFree() {
      super(15);
    }

    @Operation
    public void leave() {
      Reader reader = readers.poll();
      if (reader != null) {
        pins.release(reader.pin);
      }
    }

    /// Frees all before the oldest pinned revision; a reader that was there before and after must
    /// not need it.
    @Operation(nonParallelGroup = "writer")
    public void write() {
      long now = published + 1;
      published = now;
      Reader current = readers.peek();
      long kept = pins.oldest(now);
      failed |= current != null && current.equals(readers.peek()) && kept > current.readsAt;
    }
  }

  /// All cells are taken; readers only come, most of them at once.
  public static final class NoCellFree extends Crowd {
    public NoCellFree() {
      super(16);
    }
  }

  /// A store that only publishes revisions, with readers that stay.
  public abstract static class Crowd {
    final Pins pins = new Pins();
    final Deque<Reader> readers = new ConcurrentLinkedDeque<>();
    volatile long published = 1;
    volatile boolean failed;

    Crowd(int others) {
      for (int i = 0; i < others; i++) {
        pins.pin(NEVER);
      }
    }

    @Operation
    public void enter() {
      int pin = pins.pin(published);
      readers.add(new Reader(pin, published));
    }

    @Validate
    public void eachReaderMustHaveAPinOfItsOwn() {
      // The last one first: otherwise a pin that it overwrote would hide behind its own.
      for (Reader reader = readers.pollLast(); reader != null; reader = readers.pollLast()) {
        for (Reader other : readers) {
          failed |= other.pin == reader.pin;
        }
        failed |= pins.oldest(NEVER) > reader.readsAt;
        pins.release(reader.pin);
      }
      if (failed || pins.oldest(NEVER) != NEVER) {
        throw new AssertionError("a reader's pin was lost, shared or left behind");
      }
    }
  }
}

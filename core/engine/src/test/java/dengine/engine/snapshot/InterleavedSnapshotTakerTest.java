package dengine.engine.snapshot;

import dengine.engine.MemorySnapshots;
import dengine.engine.ModelledExecution;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotPolicy;
import dengine.engine.apply.Applier;
import dengine.engine.event.EventQueue;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StateMachine;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.io.OutputStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker interleaves the applier, callers that request snapshots, and the end of the node
/// with the worker that takes them.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedSnapshotTakerTest {

  private static final int INVOCATIONS = ModelThreads.invocations(150);

  private static final Logger LOG = Logger.getLogger(SnapshotTaker.class.getName());

  /// The checker mistakes the loop that escapes a long log line for an endless one.
  @BeforeAll
  static void turnLoggingOff() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLogging() {
    LOG.setLevel(null);
  }

  @Test
  void aSnapshotIsTakenAlthoughNothingIsAppliedAfterItIsDue() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Bench bench = new Bench(new SnapshotPolicy.Entries(2));
          ModelThreads.run(
              bench.carrier,
              bench::start,
              () -> {
                bench.apply(1);
                bench.apply(2);
              });
          require(bench.taken >= 2, "taken " + bench.taken);
          bench.mustBeWhole();
        });
  }

  @Test
  void everyRequestIsCompletedOnceEvenWhenTheNodeStops() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Bench bench = new Bench(SnapshotPolicy.onDemand());
          AtomicInteger ends = new AtomicInteger();
          bench.appliedIndex = 1;
          ModelThreads.run(
              bench.carrier,
              bench::start,
              () -> {
                bench.demand(ends);
                bench.demand(ends);
              },
              bench.taker::close);
          require(ends.get() == 2, "ends " + ends);
          bench.mustBeWhole();
        });
  }

  private static void require(boolean condition, Object seen) {
    if (!condition) {
      throw new AssertionError(seen);
    }
  }

  /// A state machine that returns views on threads of its own, and an event loop that records
  /// events.
  private static final class Bench implements EventQueue {
    private final ModelThreads carrier = new ModelThreads();
    private final MemorySnapshots store = new MemorySnapshots();
    private final AtomicInteger openViews = new AtomicInteger();
    private final SnapshotTaker taker;
    private volatile long appliedIndex;
    private volatile long taken;
    private volatile boolean wrong;

    Bench(SnapshotPolicy policy) {
      ModelledExecution threads = new ModelledExecution(carrier);
      SnapshotContext node =
          new SnapshotContext(
              1,
              store,
              unused -> {},
              SnapshotOptions.DEFAULT.withPolicy(policy),
              threads,
              this,
              new SnapshotCounters(),
              new UnreadableSnapshots(1, store));
      this.taker = new SnapshotTaker("snapshot", node, threads);
      ModelThreads.share(this, taker);
    }

    void start() {
      taker.start(callback -> carrier.execute(() -> giveView(callback)));
    }

    void apply(long index) {
      appliedIndex = index;
      taker.applied(index, index);
    }

    void demand(AtomicInteger ends) {
      CompletableFuture<Snapshot> demand = taker.request();
      CompletableFuture<Integer> unused =
          demand.handle((result, failure) -> ends.incrementAndGet());
    }

    private void giveView(Consumer<Applier.ViewResult> callback) {
      openViews.incrementAndGet();
      SnapshotPoint point =
          new SnapshotPoint(new Position(appliedIndex, 1), 0, Membership.of(1), 0);
      callback.accept(
          new Applier.ViewResult.Taken(
              Optional.of(point),
              Optional.of(new OneByte()),
              false,
              bytes -> 1,
              point.position().index()));
    }

    void mustBeWhole() {
      require(!wrong && openViews.get() == 0, "wrong=" + wrong + " open views " + openViews);
    }

    @Override
    public void post(Event event, boolean inline) {
      if (event instanceof Event.SnapshotTaken(SnapshotPoint point, long keepFrom)) {
        wrong |= point.position().index() <= taken || keepFrom != 1;
        taken = point.position().index();
      } else {
        wrong = true;
      }
    }

    @Override
    public void postAndComplete(Event event, Runnable completions) {
      throw new UnsupportedOperationException();
    }

    private final class OneByte implements StateMachine.View {
      private boolean closed;

      @Override
      public void writeTo(OutputStream out) throws java.io.IOException {
        wrong |= closed;
        out.write(1);
      }

      @Override
      public void close() {
        wrong |= closed;
        closed = true;
        openViews.decrementAndGet();
      }
    }
  }
}

package dengine.engine.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.MemorySnapshots;
import dengine.engine.event.PendingCall;
import dengine.engine.event.RecordedEvents;
import dengine.engine.spi.Clock;
import dengine.engine.spi.StateMachine;
import dengine.engine.testing.SteppedExecution;
import dengine.raft.Entry;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Views, restored snapshots and applied entries, in order.
final class ApplierTest {

  private final SteppedExecution threads = new SteppedExecution();
  private final MemorySnapshots store = new MemorySnapshots();
  private final RecordedEvents events = new RecordedEvents();
  private final List<String> machine = new ArrayList<>();
  private final List<String> progress = new ArrayList<>();
  private final List<Applier.ViewResult> views = new ArrayList<>();
  private boolean machineIsBroken;
  private boolean quick;
  private long nanosPerEntry;
  private long applyingNanos;
  private long nextDeadline = Long.MAX_VALUE;

  private final Applier applier =
      new Applier(
          new Machine(),
          AppliedStates.nothing(),
          store,
          (index, bytes) -> progress.add(index + " " + bytes),
          new Clock() {
            @Override
            public long nanoTime() {
              return threads.nanoTime() + applyingNanos;
            }

            @Override
            public long wallMillis() {
              return threads.wallMillis();
            }
          },
          10,
          threads::execute,
          events);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void longCommandsAndDeadlinesAreNeverAppliedByTheEventLoop(boolean inSlices) {
    quick = true;
    Applier inline =
        new Applier(
            new Machine(),
            AppliedStates.nothing(),
            store,
            (unused, ignored) -> {},
            threads,
            10,
            threads::execute,
            events);
    if (inSlices) {
      inline.preferCallingThread();
    }

    nextDeadline = 3;
    inline.apply(entries(1, 1), List.of());
    inline.apply(List.of(new Entry(2, 1, 2, Entry.Kind.COMMAND, new byte[1])), List.of());
    assertThat(inline.applied()).isEqualTo(1);

    threads.settle();
    inline.apply(entries(3, 3), List.of());
    assertThat(inline.applied()).isEqualTo(2);

    threads.settle();
    assertThat(inline.applied()).isEqualTo(3);
  }

  @Test
  void aTurnAppliesSlicesForTwoMillisecondsAndTheCarrierTheRest() {
    nanosPerEntry = 100_000;
    applier.preferCallingThread();

    applier.apply(entries(1, 10), List.of());
    applier.apply(entries(11, 40), List.of());
    applier.endTurn();
    applier.apply(entries(41, 41), List.of());
    assertThat(machine)
        .containsExactly("apply 1..8", "apply 9..10", "apply 11..18", "apply 19..20");

    threads.settle();
    applier.apply(entries(42, 42), List.of());
    assertThat(machine).endsWith("apply 21..40", "apply 41..41", "apply 42..42");
  }

  @Test
  void aViewIsTakenBetweenTwoBatchesAndSaysWhereItIs() {
    applier.apply(entries(1, 2), List.of());
    applier.requestView(views::add);
    applier.apply(entries(3, 3), List.of());
    threads.settle();

    assertThat(machine).containsExactly("apply 1..2", "view", "apply 3..3");
    Applier.ViewResult.Taken taken = (Applier.ViewResult.Taken) views.getFirst();
    assertThat(taken.point())
        .contains(new SnapshotPoint(new Position(2, 1), 2, Membership.of(1), 0));
    assertThat(taken.totalBytes()).isEqualTo(2 * Entry.OVERHEAD_BYTES);
  }

  @Test
  void aSnapshotIsRestoredInOrderWithTheEntriesAroundIt() {
    store.add(point(9), new byte[] {99}, 0);

    applier.apply(entries(1, 2), List.of());
    applier.install(point(9));
    applier.apply(entries(10, 10), List.of());
    threads.settle();

    assertThat(machine).containsExactly("apply 1..2", "restore 99 at 9 time 7", "apply 10..10");
    assertThat(events.heard)
        .containsExactly(new Event.Applied(2), new Event.Installed(9), new Event.Applied(10));
    assertThat(applier.applied()).isEqualTo(10);
    assertThat(progress).containsExactly("2 96", "9 96", "10 144");
    assertThat(store.open.get()).isZero();
  }

  @Test
  void readersWaitForARestoredStateAsForAppliedEntries() {
    store.add(point(9), new byte[] {99}, 0);
    PendingCall.Read reader = new PendingCall.Read(Long.MAX_VALUE, null);
    applier.serve(List.of(reader), 8);
    threads.settle();
    assertThat(reader.isDone()).isFalse();

    applier.install(point(9));
    threads.settle();

    assertThat(reader.isDone()).isTrue();
    assertThat(applier.waitingReaders()).isZero();
  }

  @Test
  void anOldSnapshotNeverTakesTheStateBack() {
    store.add(point(1), new byte[] {99}, 0);
    applier.apply(entries(1, 2), List.of());

    applier.install(point(1));
    threads.settle();

    assertThat(machine).containsExactly("apply 1..2");
    assertThat(applier.applied()).isEqualTo(2);
    assertThat(events.heard).containsExactly(new Event.Applied(2), new Event.Installed(1));
  }

  @Test
  void aSnapshotThatCannotBeRestoredStopsTheNode() {
    store.add(point(9), new byte[] {99}, 0);
    store.corrupt = true;

    applier.install(point(9));
    applier.apply(entries(10, 10), List.of());
    threads.settle();

    assertThat(machine).isEmpty();
    assertThat(events.heard).hasSize(1);
    assertThat(((Event.StorageFailed) events.heard.getFirst()).cause())
        .hasMessageContaining("could not be installed");
    assertThat(applier.applied()).isZero();
  }

  @Test
  void aGapInTheIndexesStopsTheNodeBeforeTheStateChanges() {
    applier.apply(entries(1, 2), List.of());
    threads.settle();

    applier.apply(entries(4, 5), List.of());
    threads.settle();
    applier.apply(entries(3, 3), List.of());
    threads.settle();

    assertThat(machine).containsExactly("apply 1..2");
    assertThat(applier.applied()).isEqualTo(2);
    assertThat(((Event.StorageFailed) events.heard.getLast()).cause())
        .hasMessage("entry 4 would follow 2");
  }

  @Test
  void readingASnapshotStopsWhenTheNodeCloses() {
    store.add(point(9), new byte[] {99}, 0);
    applier.close();

    applier.install(point(9));
    threads.settle();

    assertThat(machine).isEmpty();
    assertThat(((Event.StorageFailed) events.heard.getFirst()).cause().getCause())
        .hasMessageContaining("the node is closing");
  }

  @Test
  void theCoreLearnsWhenTheStateHasToChangeWithoutACommand() {
    nextDeadline = 900;
    applier.postNextDeadline();
    applier.apply(entries(1, 1), List.of());
    threads.settle();
    nextDeadline = Long.MAX_VALUE;
    applier.apply(entries(2, 2), List.of());
    threads.settle();

    assertThat(events.heard)
        .containsExactly(
            new Event.Due(900, false),
            new Event.Applied(1),
            new Event.Due(Long.MAX_VALUE, false),
            new Event.Applied(2));
  }

  @Test
  void theCoreLearnsThatMoreIsDueThanTheLastEntryRemoved() {
    Entry last = entries(1, 1).getLast();
    nextDeadline = last.time();
    applier.apply(List.of(last), List.of());
    threads.settle();

    assertThat(events.heard)
        .containsExactly(new Event.Due(last.time(), true), new Event.Applied(1));
  }

  @Test
  void aStateMachineThatFailsToGiveAViewKeepsApplying() {
    machineIsBroken = true;

    applier.requestView(views::add);
    applier.apply(entries(1, 1), List.of());
    threads.settle();

    assertThat(views.getFirst()).isInstanceOf(Applier.ViewResult.Failed.class);
    assertThat(events.heard).containsExactly(new Event.Applied(1));
  }

  @Test
  void aSnapshotContainsTheInitialMembers() {
    applier.bootstrap(Membership.of(1, 2, 3));
    applier.apply(entries(1, 1), List.of());
    applier.requestView(views::add);
    threads.settle();

    Applier.ViewResult.Taken taken = (Applier.ViewResult.Taken) views.getFirst();
    assertThat(taken.point().orElseThrow().membership()).isEqualTo(Membership.of(1, 2, 3));
  }

  private static SnapshotPoint point(long index) {
    return new SnapshotPoint(new Position(index, 1), 7, Membership.of(1), 0);
  }

  private static List<Entry> entries(long from, long to) {
    List<Entry> entries = new ArrayList<>();
    for (long index = from; index <= to; index++) {
      entries.add(new Entry(index, 1, index, Entry.Kind.COMMAND, new byte[0]));
    }
    return entries;
  }

  private final class Machine implements StateMachine {

    @Override
    public boolean neverWaits() {
      return quick;
    }

    @Override
    public boolean mayTakeLong(byte[] command) {
      return command.length > 0;
    }

    @Override
    public long nextDeadline() {
      return nextDeadline;
    }

    @Override
    public void apply(Batch batch) {
      applyingNanos += batch.size() * nanosPerEntry;
      machine.add("apply " + batch.index(0) + ".." + batch.index(batch.size() - 1));
    }

    @Override
    public Optional<View> view() {
      if (machineIsBroken) {
        throw new IllegalStateException("told to break");
      }
      machine.add("view");
      return Optional.of(
          new View() {
            @Override
            public void writeTo(OutputStream out) {}

            @Override
            public void close() {}
          });
    }

    @Override
    public void restore(InputStream snapshot, long index, long time) throws IOException {
      machine.add("restore " + snapshot.read() + " at " + index + " time " + time);
    }
  }
}

package dengine.kv.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.Transaction;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.testing.SteppedExecution;
import dengine.kv.Snapshots;
import dengine.kv.TestBatch;
import dengine.kv.VersionHistory;
import dengine.kv.apply.TransactionCommand;
import dengine.kv.command.Command;
import dengine.kv.history.PastChanges;
import dengine.kv.memory.KvStore;
import dengine.kv.watch.WatchLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Watches that read from the history. The ring of recent changes holds only four.
final class CatchUpTest {

  private final SteppedExecution execution = new SteppedExecution();
  private final KvStore store = new KvStore();
  private final VersionHistory history = new VersionHistory(VersionHistory.Bounds.DEFAULT);
  private final Watches watches =
      new Watches(
          "watch",
          WatchLimits.DEFAULT.withHistory(4, 1 << 30),
          MemoryBudget.wholeHeap(),
          0,
          execution,
          execution,
          new Random(1));

  /// Takes whole revisions, as the watch of an etcd client does.
  private final class Reader extends Watcher {
    final List<List<SharedChange>> responses = new ArrayList<>();
    Runnable afterResponse = () -> {};

    Reader(String prefix, long from) {
      super(KeyRange.prefix(prefix), from);
      watches.dispatch().execute(() -> watches.dispatch().add(this));
    }

    @Override
    protected boolean isReady() {
      return true;
    }

    @Override
    protected int accept(List<SharedChange> changes, long upTo) {
      responses.add(changes);
      afterResponse.run();
      return changes.size();
    }

    @Override
    protected void cancel(WatchEvent.Canceled reason) {
      throw new AssertionError(reason);
    }
  }

  @BeforeEach
  void connect() {
    history.switchOn();
    store.tell(watches.recorder());
    watches.readPastFrom(
        new PastChanges(
            history::current,
            (key, revision) ->
                store.query(RangeQuery.of(KeyRange.only(key)).at(revision)).entries().getFirst()));
  }

  private void put(String key, Bytes value) {
    TestBatch.apply(store, new Command.Put(Bytes.of(key), value));
  }

  /// Replaces the state by one in which revision 1 wrote "right" to the key "a".
  private void repair() {
    watches.endAfterRepair(() -> true);
    replaceState();
  }

  private void replaceState() {
    KvStore healthy = new KvStore();
    healthy.keepHistory(new VersionHistory(VersionHistory.Bounds.DEFAULT));
    healthy.history().switchOn();
    healthy.setVersion(VersionHistory.DURABLE_VERSION);
    TestBatch.apply(healthy, new Command.Put(Bytes.of("a"), Bytes.of("right")));
    TestBatch.apply(healthy, new Command.Put(Bytes.of("b"), Bytes.EMPTY));
    store.setVersion(VersionHistory.DURABLE_VERSION);
    Snapshots.restore(store, Snapshots.take(healthy), healthy.revision());
    execution.settle();
  }

  private Watch watchFromTheStart() {
    Watch watch =
        watches.watchRange(KeyRange.prefix("a"), WatchOptions.DEFAULT.from(1), () -> true).join();
    execution.settle();
    return watch;
  }

  private static WatchEvent firstPut(String value) {
    return new WatchEvent.Put(1, Bytes.of("a"), Bytes.of(value), Optional.empty());
  }

  @Test
  void aRepairWithoutWatchesDoesNotEndTheNextWatch() {
    store.keepHistory(history);
    put("a", Bytes.of("wrong"));

    repair();

    assertThat(watchFromTheStart().poll(Duration.ZERO)).contains(firstPut("right"));
  }

  @Test
  void aWatchAfterARepairDoesNotShareTheEventsOfAnEarlierOne() {
    store.keepHistory(history);
    put("a", Bytes.of("wrong"));
    watchFromTheStart().close(); // the dispatcher moves on, so that the next watch has to catch up
    Optional<WatchEvent> earlier = watchFromTheStart().poll(Duration.ZERO);

    repair();

    assertThat(watchFromTheStart().poll(Duration.ZERO)).contains(firstPut("right"));
    assertThat(earlier).contains(firstPut("wrong"));
  }

  @Test
  void aRepairEndsOnlyTheWatchesThatSawTheWrongState() {
    AtomicBoolean isRepairing = new AtomicBoolean();
    watches.suspendDuringRepair(isRepairing::get, () -> 0);
    store.keepHistory(history);
    Watch missed = watchFromTheStart();
    Watch misled = watches.watch(Watched.key(Bytes.of("wrong")), WatchOptions.DEFAULT).join();
    put("wrong", Bytes.EMPTY);
    execution.settle();
    Watch afterList =
        watches.watch(Watched.prefix(Bytes.EMPTY), WatchOptions.DEFAULT.from(2)).join();

    isRepairing.set(true);
    watches.checkForRepair();
    execution.settle();

    assertThat(misled.poll(Duration.ZERO)).containsInstanceOf(WatchEvent.Put.class);
    assertThat(misled.poll(Duration.ZERO)).containsInstanceOf(WatchEvent.Canceled.class);
    assertThat(afterList.poll(Duration.ZERO)).containsInstanceOf(WatchEvent.Canceled.class);
    assertThat(missed.poll(Duration.ZERO)).contains(new WatchEvent.Progress(0));
    replaceState();
    assertThat(missed.poll(Duration.ZERO)).as("until the new state is verified").isEmpty();
    isRepairing.set(false);
    watches.checkForRepair();
    execution.settle();
    assertThat(missed.poll(Duration.ZERO)).contains(firstPut("right"));
  }

  @Test
  void aWatchThatStartsWhileTheStoreHasNoStateGetsItsEventsAfterTheInstall() throws IOException {
    store.keepHistory(history);
    store.setVersion(VersionHistory.DURABLE_VERSION);
    store.setMemoryBudget(MemoryBudget.ofBytes(64 << 20));
    put("a", Bytes.of("right"));
    for (int i = 0; i < 24; i++) {
      put("fill" + i, Bytes.wrap(new byte[1 << 20]));
    }
    List<Watch> started = new ArrayList<>();
    InputStream hook =
        new ByteArrayInputStream(new byte[0]) {
          @Override
          public void close() {
            assertThatThrownBy(store::stateHash).hasMessageContaining("installing a snapshot");
            started.add(watchFromTheStart());
          }
        };
    var snapshot = new SequenceInputStream(hook, new ByteArrayInputStream(Snapshots.take(store)));

    store.restore(snapshot, 25, TestBatch.timeOf(25));
    execution.settle();

    assertThat(started.getFirst().poll(Duration.ZERO)).contains(firstPut("right"));
  }

  @Test
  void aWatchBecomesSyncedAlthoughWritesNeverPause() {
    store.keepHistory(history);
    Reader other = new Reader("other", 1);
    put("a", Bytes.EMPTY);
    execution.settle();
    List<Boolean> wasSynced = new ArrayList<>();

    Reader behind = new Reader("a", 1);
    behind.afterResponse =
        () -> {
          wasSynced.add(behind.isSynced());
          if (wasSynced.size() < 3) {
            put("a", Bytes.EMPTY);
          }
        };
    execution.settle();

    assertThat(other.isSynced()).isTrue();
    assertThat(wasSynced).containsExactly(false, true, true);
  }

  @Test
  void aRevisionThatIsTooLargeForOneBatchArrivesWhole() {
    store.keepHistory(history);
    for (int i = 0; i < 12; i++) {
      put("a" + i, Bytes.wrap(new byte[1 << 20]));
    }
    List<Reader> readers = List.of(new Reader("a", 13), new Reader("", 13));
    Watch single = watches.watch(Watched.prefix(Bytes.of("a")), WatchOptions.DEFAULT).join();
    execution.settle();

    TestBatch batch = TestBatch.after(store);
    batch.add(
        new TransactionCommand(
                new Transaction(List.of(), List.of(Operation.delete(KeyRange.all())), List.of()))
            .encode());
    store.apply(batch);
    execution.settle();

    assertThat(readers)
        .allSatisfy(
            reader ->
                assertThat(reader.responses)
                    .singleElement()
                    .asInstanceOf(InstanceOfAssertFactories.LIST)
                    .hasSize(12));
    assertThat(Stream.generate(() -> single.poll(Duration.ZERO)).takeWhile(Optional::isPresent))
        .hasSize(12);
  }

  @Test
  void aFullBufferEndsAWatchOnlyIfItIsNotRead() {
    store.keepHistory(history);
    WatchOptions small = WatchOptions.DEFAULT.bufferSize(2);
    Watch slow = watches.watch(Watched.prefix(Bytes.EMPTY), small).join();
    Watch stuck = watches.watch(Watched.prefix(Bytes.EMPTY), small).join();
    for (int i = 0; i < 10; i++) {
      put("a", Bytes.of("v" + i));
      execution.settle();
    }

    for (int revision = 1; revision <= 10; revision++) {
      assertThat(slow.next())
          .isInstanceOf(WatchEvent.Put.class)
          .returns((long) revision, WatchEvent::revision);
      execution.pass(Duration.ofSeconds(1));
    }

    assertThat(stuck)
        .last()
        .isInstanceOfSatisfying(
            WatchEvent.Canceled.class,
            last -> assertThat(last.reason()).isEqualTo(WatchEvent.Reason.BUFFER_OVERFLOW));
  }

  @Test
  void aCustomStoreMayTellTheWatchesBeforeTheHistory() {
    Reader reader = new Reader("public", 1);
    execution.settle();
    ChangeRecorder recorder = watches.recorder();
    recorder.begin(2);
    history.begin(2, 0);
    long revision = 2;
    for (String name : List.of("secret", "public")) {
      Bytes key = Bytes.of(name);
      recorder.delete(revision, key.unsafeArray(), 0, key.length(), null, false);
      history.changed(revision++, 0, key, new Entry(new KeyValue(key, key, 1, 1, 1), 0), 0);
    }
    recorder.published(3);
    history.published(3);

    execution.settle();

    assertThat(reader.responses.getFirst().getFirst().before().value())
        .isEqualTo(Bytes.of("public"));
  }
}

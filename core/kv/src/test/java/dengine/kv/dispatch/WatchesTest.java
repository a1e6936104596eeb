package dengine.kv.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.ClosedException;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchEvent.Reason;
import dengine.api.WatchOptions;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.testing.SteppedExecution;
import dengine.kv.TestBatch;
import dengine.kv.apply.TransactionCommand;
import dengine.kv.command.Command;
import dengine.kv.command.CommandEncoder;
import dengine.kv.memory.KvStore;
import dengine.kv.watch.WatchLimits;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WatchesTest {

  private static final Bytes KEY = Bytes.of("/k");
  private static final Bytes OTHER = Bytes.of("/other/k");
  private static final Bytes BELOW = Bytes.of("/other/");
  private static final Bytes SLASH = Bytes.of("/");
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final SteppedExecution execution = new SteppedExecution();
  private final KvStore store = new KvStore();
  private Watches watches;

  private void open(WatchLimits limits) {
    watches =
        new Watches(
            "watch", limits, MemoryBudget.wholeHeap(), 0, execution, execution, new Random(1));
    store.tell(watches.recorder());
  }

  private Watch watch(WatchOptions options) {
    return watches.watch(Watched.key(KEY), options).join();
  }

  private void put(String value) {
    TestBatch.apply(store, new Command.Put(KEY, Bytes.of(value)));
  }

  @Test
  void progressComesAboutOncePerIntervalAndNeverBeforeTheEventsItCovers() {
    open(WatchLimits.DEFAULT.withProgressInterval(INTERVAL));
    Watch watch = watch(WatchOptions.DEFAULT);
    int progress = 0;
    for (int second = 0; second < 1000; second++) {
      put("x");
      execution.pass(Duration.ofSeconds(1));
      long last = 0;
      for (var next = watch.poll(Duration.ZERO); next.isPresent(); ) {
        if (next.get() instanceof WatchEvent.Progress(long revision)) {
          progress++;
          assertThat(revision).isBetween(last, store.revision());
        } else {
          last = next.get().revision();
        }
        next = watch.poll(Duration.ZERO);
      }
    }

    assertThat(progress).isBetween(90, 112);
  }

  @Test
  void unreadProgressDoesNotFillTheBuffer() {
    open(WatchLimits.DEFAULT.withProgressInterval(INTERVAL));
    Watch watch = watch(WatchOptions.DEFAULT.bufferSize(1));
    execution.pass(INTERVAL.multipliedBy(50));
    TestBatch.apply(store, new Command.Delete(KEY));
    execution.pass(INTERVAL.multipliedBy(2));

    assertThat(watch.poll(Duration.ZERO)).contains(new WatchEvent.Progress(1));
    put("x");
    execution.settle();
    assertThat(watch.next()).isInstanceOf(WatchEvent.Put.class);
  }

  @Test
  void aSlowWatchThatStartsAtAPastRevisionIsNotEnded() {
    open(WatchLimits.DEFAULT);
    for (int i = 0; i < 100; i++) {
      put(Integer.toString(i));
    }
    Watch watch = watch(WatchOptions.DEFAULT.from(1).bufferSize(3));
    execution.settle();

    for (int i = 0; i < 100; i++) {
      assertThat(watch.next()).isInstanceOf(WatchEvent.Put.class);
      execution.settle();
    }
    assertThat(watch.poll(Duration.ZERO)).isEmpty();
  }

  /// Writes so many keys at one revision.
  private void putTogether(int keys) {
    List<Operation> puts =
        IntStream.range(0, keys).mapToObj(i -> Operation.put("/k" + i, "v")).toList();
    TestBatch batch = new TestBatch(store.revision() + 1);
    batch.add(new TransactionCommand(Transaction.of(puts)).encode());
    store.apply(batch);
  }

  private Watch watchAll(int bufferSize) {
    WatchOptions options = WatchOptions.DEFAULT.bufferSize(bufferSize);
    Watch watch = watches.watch(Watched.prefix(SLASH), options).join();
    execution.settle();
    return watch;
  }

  @ParameterizedTest
  @ValueSource(ints = {9, 10, 11, 100})
  void aWatchThatIsReadGetsALargeRevisionAndWhatFollows(int keys) {
    open(WatchLimits.DEFAULT.withProgressInterval(Duration.ZERO));
    Watch watch = watchAll(10);

    putTogether(keys);
    put("x");
    put("y");

    List<String> seen = new ArrayList<>();
    for (int i = 0; i < keys + 2; i++) {
      execution.pass(Duration.ofSeconds(4));
      seen.add(watch.next() instanceof WatchEvent.Put put ? put.key().text() : "the end");
    }
    assertThat(seen.subList(0, keys))
        .isEqualTo(IntStream.range(0, keys).mapToObj(i -> "/k" + i).toList());
    assertThat(seen.subList(keys, keys + 2)).containsExactly("/k", "/k");
    execution.pass(Duration.ofMinutes(1));
    assertThat(watch.poll(Duration.ZERO)).isEmpty();
  }

  @Test
  void aWatchThatIsNotReadEndsInALargeRevision() {
    open(WatchLimits.DEFAULT);
    Watch watch = watchAll(10);
    put("x");

    putTogether(100);
    execution.pass(Duration.ofSeconds(6));

    assertThat(watches.activity().overflows()).isEqualTo(1);
    List<WatchEvent> events = new ArrayList<>();
    watch.iterator().forEachRemaining(events::add);
    assertThat(events).hasSize(11);
    WatchEvent.Canceled last = (WatchEvent.Canceled) events.getLast();
    assertThat(last.reason()).isEqualTo(Reason.BUFFER_OVERFLOW);
    assertThat(last.revision()).isEqualTo(1);
  }

  @Test
  void aLargeRevisionExcusesNoLaterSlowness() {
    open(WatchLimits.DEFAULT);
    Watch watch = watchAll(10);
    putTogether(20);
    for (int i = 0; i < 20; i++) {
      execution.settle();
      assertThat(watch.next()).isInstanceOf(WatchEvent.Put.class);
    }

    for (int i = 0; i < 11; i++) {
      put("x");
    }
    execution.settle();

    assertThat(watches.activity().overflows()).isEqualTo(1);
  }

  @Test
  void aWatchFromAFutureRevisionGetsNoEarlierEvents() {
    open(WatchLimits.DEFAULT.withProgressInterval(INTERVAL));
    Watch watch = watch(WatchOptions.DEFAULT.from(100));
    for (int revision = 1; revision <= 99; revision++) {
      put("x");
    }
    execution.pass(INTERVAL.dividedBy(2));
    assertThat(watch.poll(Duration.ZERO)).isEmpty();

    put("y");
    execution.settle();

    assertThat(watch.next())
        .isEqualTo(new WatchEvent.Put(100, KEY, Bytes.of("y"), Optional.empty()));
  }

  @Test
  void aWatchWhoseNextEventsAreOverwrittenIsEnded() {
    open(WatchLimits.DEFAULT.withHistory(10, 1 << 20));
    put("0");
    Watch watch = watch(WatchOptions.DEFAULT.from(1).bufferSize(1));
    Watch live = watch(WatchOptions.DEFAULT);
    execution.settle();
    for (int i = 0; i < 20; i++) {
      put("x");
    }
    execution.settle();

    assertThat(watch.next().revision()).isEqualTo(1);
    execution.settle();
    WatchEvent.Canceled last = (WatchEvent.Canceled) watch.next();
    assertThat(last.reason()).isEqualTo(Reason.BUFFER_OVERFLOW);
    assertThat(last.revision()).isEqualTo(1);
    assertThat(last.oldest()).isEqualTo(12);
    assertThat(((WatchEvent.Canceled) live.next()).revision()).isEqualTo(1);
    assertThat(watches.activity().overflows()).isEqualTo(2);
    assertThat(watches.activity().watchers()).isZero();
  }

  @Test
  void aWatchContinuesIfTheOverwrittenEventsDoNotConcernIt() {
    open(WatchLimits.DEFAULT.withHistory(10, 1 << 20));
    Watch concerned = watch(WatchOptions.DEFAULT);
    Watch concernedToo = watches.watch(Watched.prefix(SLASH), WatchOptions.DEFAULT).join();
    Watch other = watches.watch(Watched.key(OTHER), WatchOptions.DEFAULT).join();
    Watch below = watches.watch(Watched.prefix(BELOW), WatchOptions.DEFAULT).join();
    execution.settle();
    for (int i = 0; i < 50; i++) {
      put("x");
    }
    TestBatch.apply(store, new Command.Put(OTHER, KEY));
    execution.settle();

    assertThat(concerned.next()).isInstanceOf(WatchEvent.Canceled.class);
    assertThat(concernedToo.next()).isInstanceOf(WatchEvent.Canceled.class);
    assertThat(other.poll(Duration.ZERO)).map(WatchEvent::revision).contains(51L);
    assertThat(below.poll(Duration.ZERO)).map(WatchEvent::revision).contains(51L);
    assertThat(watches.activity().overflows()).isEqualTo(2);
  }

  @Test
  void aBatchLargerThanTheHistoryEndsTheWatchesThatLostAnEvent() {
    open(WatchLimits.DEFAULT.withHistory(4, 1 << 20));
    put("before the watches");
    Watch concerned = watch(WatchOptions.DEFAULT);
    Watch other = watches.watch(Watched.key(OTHER), WatchOptions.DEFAULT).join();
    execution.settle();
    TestBatch batch = new TestBatch(2);
    for (int i = 0; i < 20; i++) {
      batch.add(new Command.Put(i == 3 ? KEY : BELOW, KEY).encode());
    }
    batch.add(new Command.Put(OTHER, KEY).encode());
    store.apply(batch);
    execution.settle();

    assertThat(concerned.next())
        .isInstanceOfSatisfying(
            WatchEvent.Canceled.class,
            last -> {
              assertThat(last.reason()).isEqualTo(Reason.BUFFER_OVERFLOW);
              assertThat(last.revision()).isEqualTo(1);
            });
    assertThat(other.poll(Duration.ZERO)).map(WatchEvent::revision).contains(22L);
  }

  @Test
  void overwrittenEventsEndNoLaterWatches() {
    open(WatchLimits.DEFAULT.withHistory(10, 1 << 20));
    Watch other = watches.watch(Watched.key(OTHER), WatchOptions.DEFAULT).join();
    execution.settle();
    for (int i = 0; i < 50; i++) {
      put("x");
    }
    execution.settle();
    Watch later = watch(WatchOptions.DEFAULT);
    execution.settle();
    for (int i = 0; i < 50; i++) {
      TestBatch.apply(store, new Command.Put(BELOW, KEY));
    }
    put("y");
    execution.settle();

    assertThat(later.poll(Duration.ZERO)).map(WatchEvent::revision).contains(101L);
    assertThat(other.poll(Duration.ZERO)).isEmpty();
  }

  @Test
  void aWatchThatWaitsForTheEndOfABatchFailsWhenTheNodeStops() {
    open(WatchLimits.DEFAULT);
    watches.recorder().begin(1);
    CompletableFuture<Watch> waiting =
        watches.watch(Watched.key(KEY), WatchOptions.DEFAULT.withPreviousValues());
    assertThat(waiting).isNotDone();

    watches.close();

    assertThat(waiting).isCompletedExceptionally();
    assertThat(waiting.exceptionNow()).isInstanceOf(ClosedException.class);
    assertThat(watches.activity().watchers()).isZero();
  }

  @Test
  void aSubscriberGetsAsManyEventsAsItRequests() {
    open(WatchLimits.DEFAULT);
    List<WatchEvent> events = new ArrayList<>();
    Flow.Subscription[] subscription = new Flow.Subscription[1];
    boolean[] complete = new boolean[1];
    Watch watch = watch(WatchOptions.DEFAULT);
    watch
        .publisher()
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription given) {
                subscription[0] = given;
              }

              @Override
              public void onNext(WatchEvent event) {
                events.add(event);
              }

              @Override
              public void onError(Throwable misuse) {
                throw new AssertionError(misuse);
              }

              @Override
              public void onComplete() {
                complete[0] = true;
              }
            });
    for (int i = 0; i < 5; i++) {
      put("x");
    }
    execution.settle();
    assertThat(events).isEmpty();

    subscription[0].request(2);
    execution.settle();
    assertThat(events).hasSize(2);
    subscription[0].request(100);
    watches.close();
    execution.settle();

    assertThat(events).hasSize(6).last().isInstanceOf(WatchEvent.Canceled.class);
    assertThat(complete[0]).isTrue();
  }

  @Test
  void aListenerThatThrowsIsToldWhereToResume() {
    open(WatchLimits.DEFAULT);
    List<WatchEvent> events = new ArrayList<>();
    watch(WatchOptions.DEFAULT)
        .listen(
            event -> {
              events.add(event);
              if (events.size() > 1) {
                throw new IllegalStateException("a listener's mistake");
              }
            });
    put("x");
    put("y");
    put("z");
    execution.settle();

    assertThat(events).hasSize(3);
    assertThat(events.getLast())
        .isInstanceOfSatisfying(
            WatchEvent.Canceled.class,
            last -> {
              assertThat(last.reason()).isEqualTo(WatchEvent.Reason.LISTENER_FAILED);
              assertThat(last.revision()).isEqualTo(1);
              assertThat(last.message()).contains("a listener's mistake", "from revision 2");
            });
    assertThat(watches.activity().watchers()).isZero();
  }

  @Test
  void aListenerThatThrowsAtItsLastEventGetsNoOther() {
    open(WatchLimits.DEFAULT);
    List<WatchEvent> events = new ArrayList<>();
    watch(WatchOptions.DEFAULT)
        .listen(
            event -> {
              events.add(event);
              throw new IllegalStateException("a listener's mistake");
            });

    watches.close();
    execution.settle();

    assertThat(events).hasSize(1);
  }

  @Test
  void aSubscriberThatThrowsGetsTheExceptionBack() {
    open(WatchLimits.DEFAULT);
    var mistake = new IllegalStateException("a subscriber's mistake");
    List<Object> signals = new ArrayList<>();
    watch(WatchOptions.DEFAULT)
        .publisher()
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(10);
              }

              @Override
              public void onNext(WatchEvent event) {
                throw mistake;
              }

              @Override
              public void onError(Throwable thrown) {
                signals.add(thrown);
              }

              @Override
              public void onComplete() {
                signals.add("complete");
              }
            });

    put("x");
    execution.settle();

    assertThat(signals).containsExactly(mistake);
    assertThat(watches.activity().watchers()).isZero();
  }

  @Test
  void aRevisionIsCompleteWithItsLastChangeEvenIfTheBufferHoldsOnlyAPart() {
    open(WatchLimits.DEFAULT);
    Watch watch =
        watches.watch(Watched.prefix(Bytes.of("/")), WatchOptions.DEFAULT.bufferSize(2)).join();
    Transaction three =
        Transaction.of(Operation.put("/a", ""), Operation.put("/b", ""), Operation.put("/c", ""));
    TestBatch batch = new TestBatch(1);
    batch.add(CommandEncoder.PLAIN.commit(three));
    store.apply(batch);
    execution.settle();

    List<Long> complete = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      assertThat(watch.poll(Duration.ZERO)).isPresent();
      complete.add(watch.completeRevision());
      execution.settle();
    }

    assertThat(complete).containsExactly(0L, 0L, 1L);
  }

  @Test
  void aFewLargeEventsFillTheBuffer() {
    open(WatchLimits.DEFAULT.withBuffer(1000, 10_000));
    Watch watch = watch(WatchOptions.DEFAULT);
    execution.settle();
    for (int i = 0; i < 20; i++) {
      put("x".repeat(1000));
    }
    execution.settle();

    List<WatchEvent> events = new ArrayList<>();
    watch.iterator().forEachRemaining(events::add);
    assertThat(events).hasSize(10).last().isInstanceOf(WatchEvent.Canceled.class);
  }

  @Test
  void watchesThatCatchUpShareTheirEvents() {
    open(WatchLimits.DEFAULT);
    put("x");
    Watch one = watch(WatchOptions.DEFAULT.from(1));
    Watch other = watch(WatchOptions.DEFAULT.from(1));
    execution.settle();

    assertThat(one.next()).isSameAs(other.next());
  }

  @Test
  void aClosedWatchLetsGoOfItsListener() {
    open(WatchLimits.DEFAULT);
    Watch watch = watch(WatchOptions.DEFAULT);
    WeakReference<List<WatchEvent>> events = listenTo(watch);
    put("x");
    execution.pass(Duration.ofSeconds(1));

    watch.close();
    execution.pass(Duration.ofSeconds(1));

    // A remote caller's listener refers to its whole connection.
    try {
      Awaitility.await()
          .until(
              () -> {
                System.gc();
                return events.refersTo(null);
              });
    } finally {
      Reference.reachabilityFence(watch);
    }
  }

  private static WeakReference<List<WatchEvent>> listenTo(Watch watch) {
    List<WatchEvent> events = new ArrayList<>();
    watch.listen(events::add);
    return new WeakReference<>(events);
  }

  @Test
  @Tag("slow")
  void watchesThatNobodyReadsKeepOnlyAPartOfTheHeap() {
    open(WatchLimits.DEFAULT);
    long share = Runtime.getRuntime().maxMemory() / 16 / (1 << 20);
    Watch modest = watches.watch(Watched.key(OTHER), WatchOptions.DEFAULT).join();
    TestBatch.apply(store, new Command.Put(OTHER, SLASH));
    List<Watch> unread = new ArrayList<>();
    for (int i = 0; i < 3 * share; i++) {
      unread.add(watch(WatchOptions.DEFAULT.bufferSize(1)));
      execution.settle();
      put("x".repeat(1 << 20));
      execution.settle();
    }

    assertThat(unread.subList(unread.size() - (int) share / 2, unread.size()))
        .as("the latest")
        .allMatch(watch -> watch.next() instanceof WatchEvent.Put);
    long kept = share / 2;
    for (Watch watch : unread.subList(0, unread.size() - (int) share / 2)) {
      if (watch.next() instanceof WatchEvent.Canceled last) {
        assertThat(last.revision()).isEqualTo(watch.revision());
      } else {
        kept++;
      }
    }
    assertThat(kept).isBetween(share / 2, share * 3 / 2);
    assertThat(modest.next()).isInstanceOf(WatchEvent.Put.class);
  }
}

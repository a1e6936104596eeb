package dengine.testkit.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.Swap;
import dengine.api.scope.RecipeScope;
import dengine.recipes.DistributedCounter;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Concurrent additions to a counter under a stepped clock.
final class AdditionsTest {

  private static final long MILLISECOND = 1_000_000;
  private static final long MINUTE = 60_000 * MILLISECOND;

  private final SteppedClock clock = new SteppedClock();
  private final Random random = new Random(1);
  private final SimulatedStore store = new SimulatedStore(clock, random);
  private final SimulatedProcess process = new SimulatedProcess(clock, 0, 1);
  private final Client client = store.connect(process);
  private final List<Object> outcomes = new ArrayList<>();

  @ParameterizedTest
  @CsvSource({"1, 0.05", "10, 1"})
  void aHundredThreadsNeedFewLogEntriesAndGetDistinctResults(int clients, double entriesPerAdd) {
    store.hasFastNetwork = true;
    for (int i = 0; i < clients; i++) {
      Client shared = store.connect(process);
      for (int thread = 0; thread < 100 / clients; thread++) {
        var unused = clock.start(() -> LongStream.range(0, 10).forEach(each -> add(shared, 1)));
      }
    }

    clock.runUntil(MINUTE);

    assertThat(outcomes.stream().sorted())
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 1000).boxed().toList());
    assertThat(store.revision() / 1000.0).isLessThan(entriesPerAdd);
  }

  @ParameterizedTest
  @CsvSource({"2, 500", "10, 300"})
  void separateClientsDoAsWellAsWithAPlainLoop(int clients, int millis) {
    Contention plain = contend(clients, millis, AdditionsTest::addInAPlainLoop);
    Contention counter = contend(clients, millis, via -> DistributedCounter.of(via, "c").add(1));
    assertThat(counter.longestWait).isPositive().isLessThan(2 * plain.longestWait);
    assertThat(counter.entriesPerAdd).isLessThan(1.1 * plain.entriesPerAdd);
  }

  @Test
  void aLoneAdditionTakesOneReadAndOneWrite() {
    assertThat(contend(1, 10, via -> DistributedCounter.of(via, "c").add(1)))
        .isEqualTo(contend(1, 10, AdditionsTest::addInAPlainLoop));
  }

  private record Contention(long longestWait, double entriesPerAdd) {}

  /// Lets each client add without a break.
  private static Contention contend(int clients, int millis, Consumer<Client> add) {
    SteppedClock clock = new SteppedClock();
    SimulatedStore store = new SimulatedStore(clock, new Random(1));
    store.hasFastNetwork = true;
    LongSummaryStatistics waits = new LongSummaryStatistics();
    for (int i = 0; i < clients; i++) {
      Client own = store.connect(new SimulatedProcess(clock, 0, 1));
      var unused =
          clock.start(
              () -> {
                for (long begin = 0; begin < millis * MILLISECOND; begin = clock.now()) {
                  add.accept(own);
                  waits.accept(clock.now() - begin);
                }
              });
    }
    clock.runUntil(MINUTE);
    return new Contention(waits.getMax(), (double) store.revision() / waits.getCount());
  }

  private static void addInAPlainLoop(Client via) {
    Bytes key = Bytes.of("c");
    CompletableFuture<Swap> swap;
    do {
      swap =
          via.async()
              .get(key)
              .thenCompose(
                  current -> {
                    long sum = current.map(it -> Long.parseLong(it.text())).orElse(0L) + 1;
                    return via.async()
                        .compareAndSwap(key, current.map(KeyValue::value), Bytes.of("" + sum));
                  });
      RecipeScope.of(via).scheduler().awaitUninterruptibly(swap, MINUTE);
    } while (!swap.join().succeeded());
  }

  @Test
  void anOverflowFailsOnlyItsOwnAddition() {
    for (long delta : new long[] {1, Long.MAX_VALUE, 2, -3, Long.MAX_VALUE}) {
      var unused = clock.start(() -> add(client, delta));
    }

    clock.runUntil(MINUTE);

    assertThat(outcomes)
        .containsExactlyInAnyOrder(1L, ArithmeticException.class, 3L, 0L, Long.MAX_VALUE);
    assertThat(store.revision()).isEqualTo(2);
  }

  @Test
  void anInterruptedCallerDoesNotFailTheOthersOfItsRound() {
    var unusedFirst = clock.start(() -> add(client, 1));
    SteppedClock.Actor starter = clock.start(() -> add(client, 10));
    var unusedLast = clock.start(() -> add(client, 100));
    while (outcomes.isEmpty()) {
      clock.runUntil(clock.now() + MILLISECOND / 2);
    }

    interrupt(starter);
    clock.runUntil(MINUTE);

    assertThat(outcomes).containsExactly(1L, ClusterUnavailableException.class, 101L);
  }

  /// Each addition has its own bit, so the sum shows which of them took effect.
  @Test
  void everyOutcomeIsTrueUnderInterruptsAndLostMessages() {
    List<Client> clients = List.of(client, store.connect(process));
    for (int run = 0; run < 15; run++) {
      String name = "run" + run;
      long[] added = {0};
      long[] rejected = {0};
      for (int bit = 0; bit < 30; bit++) {
        long delta = 1L << bit;
        DistributedCounter counter = DistributedCounter.of(clients.get(bit % 2), name);
        Runnable body =
            () -> {
              try {
                assertThat(counter.add(delta) & delta).isEqualTo(delta);
                added[0] |= delta;
              } catch (ClusterUnavailableException notAdded) {
                rejected[0] |= delta;
              } catch (OutcomeUnknownException unknown) {
                outcomes.add(OutcomeUnknownException.class);
              }
            };
        soon(() -> startAndMaybeInterrupt(body));
      }
      soon(() -> process.responsesLostUntil = clock.now() + 3 * MILLISECOND);
      clock.runUntil(clock.now() + MINUTE);
      var unused =
          clock.start(
              () -> {
                long sum = DistributedCounter.of(client, name).add(0);
                assertThat(sum & (added[0] | rejected[0])).as(name).isEqualTo(added[0]);
                outcomes.add(name);
              });
      clock.runUntil(clock.now() + MINUTE);
      assertThat(outcomes).endsWith(name);
    }

    assertThat(outcomes).contains(OutcomeUnknownException.class);
  }

  private void startAndMaybeInterrupt(Runnable body) {
    SteppedClock.Actor actor = clock.start(body);
    if (random.nextInt(3) == 0) {
      soon(() -> interrupt(actor));
    }
  }

  private void soon(Runnable task) {
    clock.at(clock.now() + random.nextLong(100 * MILLISECOND), task);
  }

  private void interrupt(SteppedClock.Actor actor) {
    actor.interrupt();
    process.at(clock.now(), actor::resume);
  }

  private void add(Client via, long delta) {
    try {
      outcomes.add(DistributedCounter.of(via, "c").add(delta));
    } catch (ArithmeticException | ClusterUnavailableException failure) {
      outcomes.add(failure.getClass());
    }
  }
}

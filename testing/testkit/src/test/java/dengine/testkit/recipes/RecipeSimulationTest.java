package dengine.testkit.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.fixtures.TestSeed;
import dengine.recipes.DistributedLock;
import dengine.recipes.DistributedSemaphore;
import dengine.recipes.Holding;
import dengine.recipes.LeaderElection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Locks, semaphores and elections under a stepped clock, with partitions, pauses, interrupts and
/// clock drift. `-Dseeds.factor=N` multiplies the number of runs for each recipe.
///
/// The test runs against a model of the store instead of real nodes. It checks mutual exclusion,
/// fencing tokens, timeouts, that a holder is notified before the next one acquires, and that no
/// key or watch is left behind.
@Timeout(600)
final class RecipeSimulationTest {

  private static final int RUNS = TestSeed.count(5);
  private static final long MILLISECOND = 1_000_000;
  private static final long SECOND = 1000 * MILLISECOND;
  private static final long FAULTS_END = 60 * SECOND;
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration FOREVER = Duration.ofDays(1);
  private static final Logger LOG = Logger.getLogger("dengine.recipes");

  enum Recipe {
    LOCK,
    SEMAPHORE,
    ELECTION;

    int permits() {
      return this == SEMAPHORE ? 2 : 1;
    }

    Optional<? extends Holding> acquire(Client client, Duration timeout) {
      return switch (this) {
        case LOCK -> DistributedLock.of(client, "r").withTimeToLive(TTL).tryLock(timeout);
        case SEMAPHORE ->
            DistributedSemaphore.of(client, "r", permits()).withTimeToLive(TTL).tryAcquire(timeout);
        case ELECTION -> LeaderElection.of(client, "r").withTimeToLive(TTL).campaign("", timeout);
      };
    }
  }

  @BeforeAll
  static void silenceLosses() {
    LOG.setLevel(Level.SEVERE);
  }

  @AfterAll
  static void restoreLogging() {
    LOG.setLevel(null);
  }

  @ParameterizedTest
  @EnumSource
  void recipeKeepsItsGuaranteesUnderFaults(Recipe recipe) {
    int losses = 0;
    for (int i = 0; i < RUNS; i++) {
      Run run = new Run(recipe, seed(i), 0.95);
      run.execute();
      assertThat(run.tokens).hasSizeGreaterThan(5);
      losses += run.losses;
    }

    assertThat(losses).as("locks lost to faults").isPositive();
  }

  @Test
  void aHolderThatLosesItsPermissionLearnsWhyItsLockHasEnded() {
    SteppedClock clock = new SteppedClock();
    var process = new SimulatedProcess(clock, 0, 1);
    Client client = new SimulatedStore(clock, new Random(1)).connect(process);
    List<Holding> held = new ArrayList<>();
    var unused = clock.start(() -> held.add(Recipe.LOCK.acquire(client, FOREVER).orElseThrow()));
    clock.runUntil(5 * SECOND);

    process.requestsDeniedUntil = clock.now() + 700 * MILLISECOND;
    clock.runUntil(10 * SECOND);
    assertThat(held.getFirst().isHeld()).as("after a short denial").isTrue();

    process.requestsDeniedUntil = Long.MAX_VALUE;
    clock.runUntil(clock.now() + TTL.toNanos());
    assertThat(held.getFirst().whyLost())
        .hasValue("its renewal was denied: the user may not write");
  }

  @ParameterizedTest
  @CsvSource({"1, 20, 200", "3, 20, 200", "10, 100, 300"})
  void aHandoverCostsNoMoreInALongLineThanInAShortOne(int permits, int few, int many) {
    assertThat(sentPerHandover(permits, many)).isLessThan(1.5 * sentPerHandover(permits, few));
  }

  /// Locks and elections wait in the same way as a semaphore with one permit.
  private static double sentPerHandover(int permits, int waiters) {
    SteppedClock clock = new SteppedClock();
    var process = new SimulatedProcess(clock, 0, 1);
    SimulatedStore store = new SimulatedStore(clock, new Random(1));
    store.hasFastNetwork = true;
    List<Holding> served = new ArrayList<>();
    for (int i = 0; i < waiters; i++) {
      var semaphore = DistributedSemaphore.of(store.connect(process), "r", permits);
      var unused =
          clock.start(
              () -> {
                try (Holding held = semaphore.acquire()) {
                  served.add(held);
                  process.awaitUninterruptibly(new CompletableFuture<>(), 5 * MILLISECOND);
                }
              });
    }

    // This is less than the TTL, after which a waiter that has missed its turn would look again.
    clock.runUntil(9 * SECOND);

    assertThat(served).hasSize(waiters);
    return (double) store.sent / waiters;
  }

  @Test
  void seedDeterminesTheRun() {
    Run first = new Run(Recipe.SEMAPHORE, seed(0), 0.95);
    Run second = new Run(Recipe.SEMAPHORE, seed(0), 0.95);

    first.execute();
    second.execute();

    assertThat(second.tokens).isEqualTo(first.tokens);
  }

  @Test
  void checkerFindsTwoHoldersWhenClocksDriftBeyondTheMargin() {
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 20; seed++) {
                new Run(Recipe.LOCK, seed, 0.3).execute();
              }
            })
        .hasMessageContaining("other holders");
  }

  private static long seed(int run) {
    return TestSeed.get() + run;
  }

  private record Holder(SimulatedProcess process, Holding held, CompletableFuture<Void> told) {}

  private static final class Run {

    private final Recipe recipe;
    private final long seed;
    private final double slowestClock;
    private final Random random;
    private final SteppedClock clock = new SteppedClock();
    private final SimulatedStore store;
    private final List<Holder> holders = new ArrayList<>();
    final List<Long> tokens = new ArrayList<>();
    int losses;

    Run(Recipe recipe, long seed, double slowestClock) {
      this.recipe = recipe;
      this.seed = seed;
      this.slowestClock = slowestClock;
      this.random = new Random(seed);
      this.store = new SimulatedStore(clock, random);
    }

    void execute() {
      List<SteppedClock.Actor> actors = new ArrayList<>();
      // A semaphore's waiters use other watches in a line of 4 or more.
      int processes = recipe == Recipe.SEMAPHORE && seed % 2 == 0 ? 10 : 4;
      for (int i = 0; i < processes; i++) {
        long origin = Long.MAX_VALUE - random.nextLong(FAULTS_END);
        var process = new SimulatedProcess(clock, origin, random.nextDouble(slowestClock, 1.05));
        SteppedClock.Actor actor = clock.start(() -> work(process));
        actors.add(actor);
        for (int fault = 0; fault < 12; fault++) {
          clock.at(random.nextLong(FAULTS_END), () -> injectFault(process, actor));
        }
      }

      clock.runUntil(2 * FAULTS_END);

      assertThat(actors).as("seed %d: every waiter got a turn", seed).allMatch(it -> it.isDone());
      assertThat(store.isUnused()).as("seed %d: no key or watch is left", seed).isTrue();
    }

    private void injectFault(SimulatedProcess process, SteppedClock.Actor actor) {
      long end = clock.now() + random.nextLong(2 * TTL.toNanos());
      switch (random.nextInt(7)) {
        case 0 -> process.pausedUntil = Math.max(process.pausedUntil, end);
        case 1 -> process.requestsLostUntil = end;
        case 2 -> process.responsesLostUntil = end;
        case 3, 4 -> {
          // The last responses before a partition arrive late, and must not extend the lock.
          process.responsesDelayedUntil = end;
          long healed = end + TTL.toNanos();
          clock.at(clock.now() + SECOND / 2, () -> process.requestsLostUntil = healed);
        }
        default -> {
          actor.interrupt();
          process.at(clock.now(), actor::resume);
        }
      }
    }

    private void work(SimulatedProcess process) {
      Client client = store.connect(process);
      while (clock.now() < FAULTS_END) {
        Optional<? extends Holding> acquired = acquire(process, client);
        if (acquired.isPresent()) {
          Holder holder = hold(process, acquired.get());
          if (random.nextInt(10) == 0) {
            client.close();
            client = store.connect(process);
          } else {
            release(holder);
          }
          assertThat(holder.held.isHeld()).as("seed %d: held after its release", seed).isFalse();
          holders.remove(holder);
        }
        Thread.interrupted();
        process.awaitUninterruptibly(new CompletableFuture<>(), random.nextLong(SECOND / 2));
      }
    }

    private Optional<? extends Holding> acquire(SimulatedProcess process, Client client) {
      Duration timeout =
          random.nextBoolean() ? FOREVER : Duration.ofMillis(500L * random.nextInt(6));
      long begin = clock.now();
      long localBegin = process.nanoTime();
      try {
        return recipe.acquire(client, timeout);
      } catch (ClusterUnavailableException interruptedOrPartitioned) {
        return Optional.empty();
      } finally {
        if (process.pausedUntil < begin) {
          assertThat(process.nanoTime() - localBegin)
              .as("seed %d: the duration of a call with a timeout", seed)
              .isLessThan(timeout.toNanos() + SECOND + MILLISECOND);
        }
      }
    }

    private Holder hold(SimulatedProcess process, Holding held) {
      assertThat(held.isHeld()).as("seed %d: acquired a lock that was lost", seed).isTrue();
      checkExclusion(held);
      Holder holder = new Holder(process, held, new CompletableFuture<>());
      holders.add(holder);
      held.onLost(() -> holder.told.complete(null));
      if (random.nextInt(4) == 0 && clock.now() < FAULTS_END) {
        process.requestsLostUntil = clock.now() + TTL.toNanos();
      }
      // The work does not stop on a loss, so that the checker sees the notification.
      process.awaitUninterruptibly(new CompletableFuture<>(), random.nextLong(3 * SECOND));
      losses += holder.told.isDone() ? 1 : 0;
      return holder;
    }

    private void checkExclusion(Holding next) {
      // A paused process cannot be notified, but isHeld() must be false when it resumes.
      assertThat(holders)
          .filteredOn(it -> !it.told.isDone() && it.process.pausedUntil < clock.now())
          .as("seed %d: other holders that were not notified of a loss", seed)
          .hasSizeLessThan(recipe.permits());
      assertThat(holders)
          .filteredOn(it -> it.held.isHeld())
          .as("seed %d: other holders", seed)
          .hasSizeLessThan(recipe.permits());
      if (recipe.permits() == 1) {
        assertThat(tokens)
            .as("seed %d: earlier fencing tokens", seed)
            .allMatch(earlier -> earlier < next.fencingToken());
      }
      tokens.add(next.fencingToken());
    }

    private void release(Holder holder) {
      holders.remove(holder);
      boolean lost = !holder.held.isHeld();
      long begin = clock.now();
      holder.held.close();
      if (lost) {
        assertThat(clock.now()).as("seed %d: releasing a lost lock waited", seed).isEqualTo(begin);
      }
    }
  }
}

package dengine.raft.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestSeed;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs the [Simulation] with many seeds. For the long search, `-Dseeds=20000` sets their number
/// and `-Dfrom=5000` the first one. `-Dseed=17` replaces the short search with that one seed, and
/// `-Dtrace=true` prints all its events and effects.
final class SimulationTest {

  private static final int QUICK_SEEDS = 100;
  private static final int SEEDS = Integer.getInteger("seeds", TestSeed.count(5000));

  /// Rare events that any thousand seeds must reach: what never happens is not tested.
  private static final String[] MARKS = {
    "becomes CANDIDATE",
    "becomes LEADER",
    "becomes LEARNER",
    "becomes PRE_CANDIDATE",
    "campaign now",
    "compaction",
    "configuration committed",
    "configuration taken back",
    "conflict",
    "crash with unsynced writes",
    "delayed commit notice",
    "disk read for a peer",
    "disk read for applying",
    "disk wiped",
    "bootstrapped",
    "follower read",
    "joint configuration committed",
    "joint configuration taken back",
    "lease read",
    "linearizable read",
    "overlapping read round",
    "outdated",
    "leader removed itself",
    "pause",
    "promoted",
    "prompt commit notice",
    "read index without a round",
    "recognised",
    "rejected: ChangeInProgress",
    "rejected: Invalid",
    "rejected: NotLeader",
    "rejected: Overloaded",
    "rejected: Transferring",
    "rejected: WouldLoseQuorum",
    "snapshot installed",
    "taken for a stranger",
    "told that it is not a member",
    "transfer succeeded",
    "truncation",
    "vote denied",
    "write acknowledged",
  };

  @Test
  void noSafetyPropertyIsViolated() {
    Long only = Long.getLong("seed");
    LongStream seeds = only == null ? LongStream.rangeClosed(1, QUICK_SEEDS) : LongStream.of(only);

    seeds.forEach(SimulationTest::run);
  }

  @Test
  @Tag("slow")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void aLongSearchReachesEveryRareEventWithoutAViolation() {
    long first = Long.getLong("from", 1_000_000);
    Coverage coverage = new Coverage();

    LongStream.range(first, first + SEEDS)
        .parallel()
        .mapToObj(seed -> run(seed).coverage())
        .forEach(
            one -> {
              synchronized (coverage) {
                coverage.addAll(one);
              }
            });

    System.out.println("simulated " + SEEDS + " seeds: " + coverage.counts());
    if (SEEDS >= 1000) {
      assertThat(coverage.counts()).containsKeys(MARKS);
    }
  }

  @Test
  @Tag("slow")
  void theSameSeedGivesTheSameEffects() {
    for (long seed = 1; seed <= 20; seed++) {
      long once = run(seed).coverage().digest();
      assertThat(run(seed).coverage().digest()).as("seed %d", seed).isEqualTo(once);
    }
  }

  private static Simulation run(long seed) {
    Simulation simulation = new Simulation(seed, InjectedBug.NONE);
    try {
      simulation.run();
      return simulation;
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed " + seed + " (rerun with -Dseed=" + seed + "), " + simulation.describe(), e);
    }
  }
}

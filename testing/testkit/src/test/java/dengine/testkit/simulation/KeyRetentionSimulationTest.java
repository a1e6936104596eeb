package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.QuotaExceededException;
import dengine.engine.Node;
import dengine.fixtures.TestSeed;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.workload.Stamps;
import dengine.testkit.simulation.workload.Stamps.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Releases that keep idempotency keys for different times, with crashes and lost batches.
@Tag("medium")
final class KeyRetentionSimulationTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  static LongStream seeds() {
    return LongStream.range(0, TestSeed.count(2)).map(i -> TestSeed.get() + i);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aKeyLastsAsLongAsTheReleaseThatStoredItHasPromised(long seed) {
    Cluster cluster = new Cluster(seed, Duration.ofMinutes(2));
    Map<String, Stamp> stored = new HashMap<>();
    List<Long> expired = new ArrayList<>();

    for (int round = 0; round < 40; round++) {
      if (round % 4 == 3) {
        cluster.retention = Duration.ofMinutes(round / 4 % 2 + 1);
        int leader = cluster.awaitLeader();
        cluster.restart(leader);
        cluster.elect(leader);
      }
      for (int i = 0; i <= Math.min(round, 8); i++) {
        Stamp stamp = cluster.takeUntilKnown("key-" + i);
        Stamp earlier = stored.put("key-" + i, stamp);
        // Cluster time stands still without a leader.
        assertThat(cluster.stamps.now() - stamp.ranAt()).isLessThan(stamp.retention() + 40_000);
        if (earlier != null && !earlier.equals(stamp)) {
          assertThat(stamp.ranAt() - earlier.ranAt()).isGreaterThanOrEqualTo(earlier.retention());
          expired.add(earlier.retention());
        }
      }
      cluster.run(cluster.random.nextInt(3000, 6000));
    }

    assertThat(expired).contains(60_000L, 120_000L);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aShareThatIsFullOfLongLivedKeysCanBeFreed(long seed) {
    Cluster cluster = new Cluster(seed, Duration.ofDays(10));
    cluster.stamps.heal();
    Stamp first = cluster.take("first").join();
    for (int i = 0; i < 60; i++) {
      var unused = cluster.take("key-" + i);
    }
    assertThat(cluster.take("next").exceptionNow())
        .isInstanceOf(QuotaExceededException.class)
        .hasMessageContainingAll("10 days", "shortenStoredIdempotencyKeys");

    cluster.retention = MINUTE;
    cluster.shortens = true;
    List.of(1, 2, 3).forEach(cluster::restart);

    assertThat(cluster.takeUntilKnown("first")).isEqualTo(first);
    assertThat(cluster.take("early").exceptionNow())
        .hasMessageContaining("wait, because")
        .hasMessageNotContaining("deploy");
    cluster.run(MINUTE.toMillis() + 5000);
    for (int i = 0; i < 20; i++) {
      assertThat(cluster.take("next-" + i)).isCompleted();
    }
  }

  private static final class Cluster extends ScriptedCluster {
    final Stamps stamps = new Stamps(simulated);

    // Of the release that starts next.
    Duration retention;
    boolean shortens;

    private long successes;

    Cluster(long seed, Duration retention) {
      super(seed, false);
      this.retention = retention;
      startAll();
    }

    @Override
    public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
      return stamps.start(parts, retention, shortens);
    }

    @Override
    Node node(int id) {
      return stamps.node(id);
    }

    void restart(int id) {
      machine(id).crash();
      machine(id).start();
      run(3000);
    }

    CompletableFuture<Stamp> take(String key) {
      List<CompletableFuture<Stamp>> started = new ArrayList<>();
      stamps.take(1 + random.nextInt(3), key, started::add);
      await(() -> !started.isEmpty() && started.getFirst().isDone());
      successes += started.getFirst().isCompletedExceptionally() ? 0 : 1;
      return started.getFirst();
    }

    Stamp takeUntilKnown(String key) {
      CompletableFuture<Stamp> call = take(key);
      for (int retry = 0; retry < 10 && call.isCompletedExceptionally(); retry++) {
        call = take(key);
      }
      return call.join();
    }

    @Override
    public long successes() {
      return successes;
    }
  }
}

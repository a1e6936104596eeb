package dengine.testkit.simulation;

import static dengine.testkit.simulation.DamagedRowsCluster.MISAPPLIED;
import static dengine.testkit.simulation.DamagedRowsCluster.WRONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dengine.api.service.ChangePage;
import dengine.api.service.Subscription;
import dengine.engine.ReplicaStatus.State;
import dengine.fixtures.TestSeed;
import dengine.testkit.simulation.DamagedRowsCluster.Balance;
import dengine.testkit.simulation.DamagedRowsCluster.Bug;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A node whose rows are corrupt or wrong is repaired, and does no harm: rules A13 and A16.
@Tag("medium")
final class DamagedRowsSimulationTest {
  private static final int SEEDS = TestSeed.count(2);
  private static final long OPENING = 1_000_000_007;
  private static final long BALANCE = OPENING + 3;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS).map(i -> TestSeed.get() + i);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFlippedBitInAValueOnTheLeaderDoesNotSpread(long seed) {
    flipOnLeader(new DamagedRowsCluster(seed, Bug.NONE), Long.toString(BALANCE));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFlippedBitInAKeyOnTheLeaderDoesNotHideTheRow(long seed) {
    flipOnLeader(new DamagedRowsCluster(seed, Bug.NONE), DamagedRowsCluster.ACCOUNT);
  }

  @Test
  void injectedBugThatVerifiesNoChecksumIsCaught() {
    var cluster = new DamagedRowsCluster(TestSeed.get(), Bug.CHECKSUM_IS_NOT_VERIFIED);

    assertThatThrownBy(() -> flipOnLeader(cluster, Long.toString(BALANCE)))
        .hasMessageContaining("balance");
  }

  private static void flipOnLeader(DamagedRowsCluster cluster, String text) {
    List<Long> heard = new ArrayList<>();
    Subscription onLeader = cluster.subscribe(1, heard);
    cluster.pay(2, OPENING);
    cluster.run(cluster.random.nextInt(3000));
    cluster.pay(2, 3);
    String mirrored = cluster.changes(1, "").position();
    cluster.flipBit(1, text);

    long balance = cluster.pay(2, 1);

    assertThat(balance).as("balance").isEqualTo(BALANCE + 1);
    cluster.await(() -> cluster.repairs(1) > 0);
    cluster.run(3000);
    for (int id = 1; id <= 3; id++) {
      assertThat(cluster.call(id, bank -> bank.queryAsync(new Balance())).join())
          .isEqualTo(balance);
    }
    assertThat(cluster.repairs(2) + cluster.repairs(3)).isZero();
    assertThat(cluster.consumed).containsAll(cluster.acknowledged);
    assertThat(heard).isEqualTo(cluster.acknowledged);
    assertThat(onLeader.ended()).isNotDone();
    assertThat(cluster.changes(2, mirrored).startOver()).as("nothing wrong was served").isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aSubscriberWaitsForTheRepairOfACorruptEvent(long seed) {
    var cluster = new DamagedRowsCluster(seed, Bug.NONE);
    cluster.pay(1, OPENING);
    cluster.run(2000);
    cluster.flipBit(2, "paid\":" + OPENING);
    List<Long> heard = new ArrayList<>();

    Subscription subscription = cluster.subscribe(2, heard);

    cluster.await(() -> !heard.isEmpty() || subscription.ended().isDone());
    assertThat(heard).containsExactly(OPENING);
    assertThat(cluster.repairs(2)).isOne();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aRepairSkipsNoEvents(long seed) {
    repairLeader(new DamagedRowsCluster(seed, Bug.NONE));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aMirrorThatHasReadFromAWrongLeaderStartsOverOnce(long seed) {
    mirrorFrom(1, new DamagedRowsCluster(seed, Bug.NONE));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aMirrorThatHasReadFromAWrongFollowerStartsOverOnce(long seed) {
    mirrorFrom(3, new DamagedRowsCluster(seed, Bug.NONE));
  }

  private static void mirrorFrom(int wrong, DamagedRowsCluster cluster) {
    cluster.run(3000);
    cluster.misapplying = wrong;
    cluster.pay(wrong, MISAPPLIED);
    cluster.misapplying = 0;
    List<ChangePage> pages = new ArrayList<>(List.of(cluster.changes(wrong, "")));
    // The node serves for a while after the others have outvoted it.
    try {
      while (cluster.repairs(wrong) == 0) {
        pages.add(cluster.changes(wrong, pages.getLast().position()));
      }
    } catch (CompletionException outOfService) {
      cluster.await(() -> cluster.repairs(wrong) > 0);
    }
    for (int id = 1; id <= 3; id++) {
      cluster.run(3000);
      cluster.elect(id);
      cluster.run(2000);
      pages.add(cluster.changes(id, pages.getLast().position()));
    }

    assertThat(pages.stream().flatMap(page -> page.rows().stream()))
        .extracting(row -> Long.parseLong(row.value().orElseThrow()))
        .containsExactly(WRONG, MISAPPLIED);
    assertThat(pages.stream().flatMap(page -> page.startOver().stream()))
        .hasSize(2)
        .last(STRING)
        .contains("wrong data");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aMirrorStartsOverEvenIfTheWrongNodeDiesAndNoNodeRunsTheService(long seed) {
    var cluster = new DamagedRowsCluster(seed, Bug.NONE);
    cluster.pay(1, OPENING);
    cluster.run(3000);
    cluster.restartWithoutService();
    cluster.misapplyKey(3);
    String position = cluster.changes(3, "").position();
    cluster.await(
        () -> cluster.node(1).replicas().member(3).orElseThrow().state() == State.DIVERGED);

    cluster.machine(3).crash();
    cluster.run(15_000);

    assertThat(cluster.changes(2, position).startOver()).isPresent();
  }

  @Test
  void injectedBugThatKeepsWrongPositionsIsCaught() {
    var cluster = new DamagedRowsCluster(TestSeed.get(), Bug.CONSUMERS_ARE_NOT_REWOUND);

    assertThatThrownBy(() -> repairLeader(cluster)).hasMessageContaining("consumed");
  }

  /// The leader's consumer processes a wrong event, and records that it has had the real one.
  private static void repairLeader(DamagedRowsCluster cluster) {
    cluster.pay(2, OPENING);
    cluster.run(3000);
    List<Long> heard = new ArrayList<>();
    Subscription onLeader = cluster.subscribe(1, new ArrayList<>());
    Subscription onFollower = cluster.subscribe(2, heard);
    cluster.misapplying = 1;
    cluster.pay(1, MISAPPLIED);
    cluster.misapplying = 0;
    cluster.await(() -> cluster.repairs(1) > 0);
    cluster.run(3000);
    cluster.pay(2, 1);
    cluster.run(3000);

    assertThat(cluster.consumed).as("consumed").contains(WRONG).containsAll(cluster.acknowledged);
    assertThat(cluster.consumed).containsOnlyOnce(OPENING);
    assertThat(heard).isEqualTo(cluster.acknowledged);
    assertThat(onFollower.ended()).isNotDone();
    assertThat(onLeader.ended().exceptionNow()).hasMessageContaining("node 1 was wrong");

    cluster.consumed.clear();
    for (int id = 1; id <= 3; id++) {
      cluster.elect(id);
      cluster.run(1000);
    }
    assertThat(cluster.consumed).as("repeated by later leaders").isEmpty();
  }
}

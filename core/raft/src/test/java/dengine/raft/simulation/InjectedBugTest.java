package dengine.raft.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The simulation finds each [InjectedBug]: otherwise its success would prove nothing.
@Tag("slow")
final class InjectedBugTest {

  private static final int MAX_SEEDS = 2_000;

  /// Where the search starts for the bugs that few seeds find. An outdated entry only costs time.
  private static final Map<InjectedBug, Integer> KNOWN_SEEDS =
      Map.of(
          InjectedBug.FORGETS_ITS_VOTE_IN_A_CRASH,
          1105,
          InjectedBug.FORGETS_ITS_TERM_IN_A_CRASH,
          67,
          InjectedBug.LEASE_FROM_THE_ANSWER,
          282,
          InjectedBug.CLOCKS_DRIFT_BEYOND_THE_BOUND,
          304,
          InjectedBug.KEEPS_THE_LOG_THAT_A_SNAPSHOT_REPLACED,
          1362,
          InjectedBug.IGNORES_THE_MEMBERSHIP_OF_A_SNAPSHOT,
          9,
          InjectedBug.THE_OLD_HALF_ELECTS_ALONE,
          487,
          InjectedBug.A_LOST_DISK_IS_NOT_NOTICED,
          855,
          InjectedBug.RECOGNISES_TOO_EARLY,
          1176);

  private static final Map<FollowerReadBug, Integer> KNOWN_READ_SEEDS =
      Map.of(
          FollowerReadBug.A_LEARNER_CONFIRMS,
          446,
          FollowerReadBug.ANY_TERM_CONFIRMS,
          58,
          FollowerReadBug.ONE_OF_FIVE_VOTERS_CONFIRMS,
          149,
          FollowerReadBug.THE_NEW_HALF_CONFIRMS,
          115,
          FollowerReadBug.A_TRANSFER_TARGET_STATES_ITS_OLD_TERM,
          70,
          FollowerReadBug.A_PEER_STATES_THE_LEADERS_TERM,
          63,
          FollowerReadBug.IDS_REPEAT_AFTER_A_RESTART,
          103);

  @ParameterizedTest
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      // The last one does harm only if a leader is deposed within its lease. That happens once in
      // ten thousand seeds here; the simulation of whole nodes finds it within a few.
      names = {"NONE", "VOTERS_BREAK_THEIR_PROMISE"})
  void theSimulationFindsTheInjectedBug(InjectedBug bug) {
    int first = KNOWN_SEEDS.getOrDefault(bug, 1);
    for (long seed = first; seed < first + MAX_SEEDS; seed++) {
      try {
        new Simulation(seed, bug).run();
      } catch (SafetyChecker.Violation | IllegalStateException | IllegalArgumentException found) {
        System.out.println(bug + " found by seed " + seed + ": " + found.getMessage());
        return;
      } catch (SafetyChecker.Stuck unspecific) {
        // Many bugs keep a cluster from recovering; what counts here is a violation of safety.
      }
    }
    fail(bug + " not found by " + MAX_SEEDS + " seeds");
  }

  @ParameterizedTest
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void aStaleReadRevealsTheBugInFollowerReads(FollowerReadBug bug) {
    int first = KNOWN_READ_SEEDS.getOrDefault(bug, 1);
    for (long seed = first; seed < first + MAX_SEEDS; seed++) {
      try {
        new Simulation(seed, bug).run();
      } catch (SafetyChecker.Violation found) {
        System.out.println(bug + " found by seed " + seed + ": " + found.getMessage());
        assertThat(found).hasMessageContaining("stale follower read");
        return;
      }
    }
    fail(bug + " not found by " + MAX_SEEDS + " seeds");
  }
}

package dengine.embedded.http.console;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.FaultTolerance;
import dengine.engine.ReplicaStatus;
import dengine.grpc.admin.ReplicaSummary;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MemberTableTest {

  private static final Membership FIVE_VOTERS_AND_A_LEARNER =
      new Membership(List.of(1, 2, 3, 4, 5), List.of(), List.of(6));

  @Test
  void anUnreachableVoterIsNotCountedEvenIfTheLeaderStillDoes() {
    assertThat(tolerance(2)).isEqualTo("The cluster tolerates 2 more failures of voters.");
    assertThat(tolerance(2, 5)).contains("unreachable node,", "tolerates 1 more failure");
    assertThat(tolerance(2, 4, 5)).contains("unreachable nodes,", "no further failure");
  }

  @Test
  void aVoterThatTheLeaderHasGivenUpIsNotSubtractedTwice() {
    assertThat(tolerance(1, 5)).contains("tolerates 1 more failure");
    assertThat(tolerance(0, 5)).contains("no further failure");
  }

  @Test
  void anUnreachableLearnerChangesNothing() {
    assertThat(tolerance(2, 6)).contains("tolerates 2 more failures");
  }

  @Test
  void nothingIsPromisedWithoutAQuorum() {
    assertThat(tolerance(2, 3, 4, 5)).isEmpty();
  }

  private static String tolerance(int accordingToTheLeader, Integer... unreachable) {
    var tolerance = Optional.of(new FaultTolerance(accordingToTheLeader, List.of()));
    ClusterVersion version = ClusterVersion.OLDEST;
    var leader = new ReplicaStatus(version, version, 0, 0, List.of(), Map.of(), tolerance);
    return MemberTable.toleranceLine(
            new ReplicaSummary(Map.of(1, leader)), FIVE_VOTERS_AND_A_LEARNER, List.of(unreachable))
        .orElse("");
  }
}

package dengine.etcd.json;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.ReplicaStatus;
import dengine.engine.ReplicaStatus.State;
import dengine.raft.ClusterVersion;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class HealthChecksTest {

  @Test
  void aDivergedNodePassesUntilItsRepairBegins() {
    assertThat(State.values())
        .filteredOn(state -> HealthChecks.isRepairing(status(state), 1))
        .containsExactly(State.REPAIRING);
  }

  private static ReplicaStatus status(State state) {
    var self = new ReplicaStatus.Member(1, "", Optional.empty(), false, state, 0);
    return new ReplicaStatus(ClusterVersion.OLDEST, ClusterVersion.OLDEST, 0, 0, List.of(self));
  }
}

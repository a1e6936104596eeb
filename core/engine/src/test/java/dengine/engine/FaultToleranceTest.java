package dengine.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.Placement;
import dengine.raft.Membership;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FaultToleranceTest {
  /// @param zones one letter per voter, or `-` for none
  @ParameterizedTest
  @CsvSource({"a, 0, ''", "abc, 1, ''", "aab, 1, a", "---, 1, ''", "aabb, 1, ab", "aabbc, 2, ''"})
  void aZoneWithHalfOfTheVotersIsCritical(String zones, int failures, String critical) {
    Map<Integer, Placement> all = new TreeMap<>();
    for (int id = 1; id <= zones.length(); id++) {
      all.put(id, new Placement(1, zones.substring(id - 1, id).replace("-", "")));
    }
    var members = new Membership(List.copyOf(all.keySet()), List.of(), List.of(9));

    FaultTolerance tolerance = FaultTolerance.of(members, id -> true, all);

    assertThat(tolerance.failures()).isEqualTo(failures);
    assertThat(String.join("", tolerance.criticalZones())).isEqualTo(critical);
  }

  @Test
  void duringAChangeTheWeakerSetOfVotersCounts() {
    var joint = new Membership(List.of(1, 2, 3, 4, 5), List.of(1, 2, 3), List.of());

    assertThat(FaultTolerance.of(joint, id -> id != 5, Map.of()).failures()).isOne();
    assertThat(FaultTolerance.of(joint, id -> id != 2, Map.of()).failures()).isZero();
  }
}

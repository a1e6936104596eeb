package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.replica.Health;
import dengine.engine.replica.PeerReports;
import dengine.raft.Membership;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Node 3 asks whether it may discard its state. Node 1 leads.
final class DiscardRuleTest {

  private static final Membership THREE = Membership.of(1, 2, 3);
  private static final long LATER = Duration.ofSeconds(4).toNanos();

  private final PeerReports reports = new PeerReports();
  private final DiscardRule rule = new DiscardRule(3, reports);

  @Test
  void aSilentVoterCountsAfterAWhile() {
    reports.add(1, OwnHealthTest.report(Health.AGREES, 0), 0);

    assertThat(rule.permits(1, THREE, 0)).isFalse();
    assertThat(rule.permits(1, THREE, LATER)).isTrue();
  }

  @Test
  void aVoterWithoutAStateDoesNotCountOnceItHasFallenSilent() {
    reports.add(1, OwnHealthTest.report(Health.AGREES, 0), 0);
    reports.add(2, OwnHealthTest.report(Health.QUARANTINED, 0), 0);
    assertThat(rule.permits(1, THREE, 0)).isFalse();

    reports.expire(2);

    assertThat(rule.permits(1, THREE, LATER)).isFalse();
  }
}

package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.simulation.Scenario;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A restored node is the only voter, and serves once a majority of five has joined (rule I11).
final class AwaitedMembersTest {

  private final Scenario s = Scenario.bootstrapped(1, 2, 3, 4, 5);

  @BeforeEach
  void leadWhileTheOthersAreDown() {
    s.crashes(2).crashes(3).crashes(4).crashes(5);
    s.raft(1).awaitMembers(Scenario.votersUpTo(5));
    s.elects(1);
    settles();
  }

  private void settles() {
    for (int i = 0; i < 40; i++) {
      s.beats(1);
    }
  }

  @Test
  void aMinorityGetsNoVotesAndIsServedNothing() {
    s.starts(2);
    settles();
    s.effects();

    s.proposes(1, "a").reads(1, "r").deliversAll();

    assertThat(s.raft(1).membership().learners()).containsExactly(2, 3, 4, 5);
    assertThat(s.raft(2).last()).isEqualTo(s.raft(1).last());
    assertThat(s.raft(1).leadsAndHasCaughtUp()).isFalse();
    assertThat(s.effects()).filteredOn(Effect.Refuse.class::isInstance).hasSize(2);
  }

  @Test
  void aMajorityServesAndTheRestFollows() {
    s.starts(2).starts(5);
    settles();

    assertThat(s.raft(1).membership().voters()).containsExactly(1, 2, 5);
    assertThat(s.raft(1).leadsAndHasCaughtUp()).isTrue();

    s.starts(3).starts(4);
    settles();

    assertThat(s.raft(1).membership().voters()).containsExactly(1, 2, 3, 4, 5);
  }
}

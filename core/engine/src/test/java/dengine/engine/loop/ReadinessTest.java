package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Membership;
import dengine.raft.RoleChange;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReadinessTest {

  private static final long LATE = Readiness.MAX_DELAY.toNanos() + 1;
  private static final RoleChange FOLLOWER = new RoleChange(2, RoleChange.Kind.FOLLOWER, 2);
  private static final RoleChange LEADER = new RoleChange(2, RoleChange.Kind.LEADER, 1);

  private final Readiness node = new Readiness(1, true);

  private void follows(long now, long leaderCommit, long applied) {
    node.heard(2, leaderCommit);
    node.update(now, FOLLOWER, applied, applied, applied > 0);
  }

  @Test
  void aFollowerIsReadyOnceItHasAppliedWhatWasCommittedWhenItFirstHeardFromTheLeader() {
    follows(0, 100, 99);
    assertThat(node.problem(99, 0)).contains("catching up");
    assertThat(node.hasCaughtUp()).isFalse();

    follows(1, 110, 100);

    assertThat(node.problem(100, 1)).isEmpty();
    assertThat(node.hasCaughtUp()).isTrue();
  }

  @Test
  void theCommitIndexOfALeaderThatHasCommittedNothingInItsTermProvesNothing() {
    follows(0, 0, 0);

    assertThat(node.problem(0, 0)).contains("catching up");
  }

  @Test
  void aNodeThatWasCutOffCatchesUpAgain() {
    follows(0, 10, 10);
    node.update(1, new RoleChange(2, RoleChange.Kind.FOLLOWER, 0), 10, 10, true);

    follows(2, 500, 10);

    assertThat(node.problem(10, 2)).contains("catching up");
    assertThat(node.hasCaughtUp()).isTrue();
  }

  @Test
  void aNodeThatStopsApplyingIsNotReadyEvenWithoutAnotherTurn() {
    follows(0, 10, 10);

    follows(0, 11, 10);

    assertThat(node.problem(10, LATE - 1)).isEmpty();
    assertThat(node.problem(10, LATE)).contains("more than 5 s behind");
    assertThat(node.problem(11, LATE)).isEmpty();
  }

  @Test
  void aNodeThatLagsAllTheTimeIsNotReadyUntilItKeepsUp() {
    follows(0, 10, 10);
    follows(0, 20, 10);

    follows(LATE, 30, 20);
    assertThat(node.problem(20, LATE)).isPresent();

    follows(LATE + 1, 40, 30);
    assertThat(node.problem(30, LATE + 1)).isEmpty();
  }

  @Test
  void aWriteAfterALongIdleTimeIsNotADelay() {
    follows(0, 10, 10);
    follows(0, 11, 10);
    follows(1, 11, 11);

    follows(10 * LATE, 12, 11);

    assertThat(node.problem(11, 10 * LATE)).isEmpty();
  }

  @Test
  void aLeaderThatCannotCommitIsNotReady() {
    node.update(0, LEADER, 10, 10, true);

    node.update(0, LEADER, 11, 10, true);

    assertThat(node.problem(10, 0)).isEmpty();
    assertThat(node.problem(10, LATE)).isPresent();
  }

  @Test
  void aLearnerIsReadyUnlessTheClusterIsWaitingForItsVote() {
    List<Integer> three = List.of(2, 3, 4);

    assertThat(isReady(learner(List.of(2, 3), false, 0))).as("lost its disk").isFalse();
    assertThat(isReady(learner(three, false, 4))).as("replaces a voter").isFalse();
    assertThat(isReady(new Membership(List.of(1, 2, 3), List.of(2, 3), List.of())))
        .as("is being promoted")
        .isFalse();
    assertThat(isReady(Membership.of(three))).as("is not a member").isFalse();
    assertThat(isReady(learner(three, false, 0))).as("is a spare").isTrue();
    assertThat(isReady(learner(List.of(2, 3), true, 0))).as("is read-only").isTrue();
    assertThat(isReady(Membership.of(1, 2, 3))).as("votes").isTrue();
  }

  private static Membership learner(List<Integer> voters, boolean readOnly, int replaces) {
    return new Membership(voters, List.of(), List.of(1))
        .withDetails(Map.of(1, new Membership.Member("", 7, readOnly, replaces)));
  }

  private boolean isReady(Membership effective) {
    follows(0, 10, 10);
    node.configured(effective);
    return node.problem(10, 0).isEmpty();
  }
}

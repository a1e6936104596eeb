package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.Condition;
import dengine.engine.Configuration;
import dengine.engine.Watching;
import dengine.engine.testing.SteppedExecution;
import dengine.raft.Membership;
import dengine.raft.RoleChange;
import dengine.raft.RoleChange.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The conditions that subscribers get, and their order.
final class LifecycleFeedTest {

  private static final Configuration ABC = new Configuration(0, Membership.of(1, 2, 3), true);
  private static final RoleChange WAITS = new RoleChange(1, Kind.FOLLOWER, 0);
  private static final RoleChange CAMPAIGNS = new RoleChange(2, Kind.CANDIDATE, 0);
  private static final RoleChange ELECTED = new RoleChange(2, Kind.LEADER, 1);

  private final SteppedExecution threads = new SteppedExecution();
  private final List<Condition> seen = new ArrayList<>();
  private final LifecycleFeed lifecycle = new LifecycleFeed(WAITS, threads::execute);

  @Test
  void aSubscriberGetsTheCurrentConditionAndThenEveryOneInOrder() {
    turn(CAMPAIGNS, false, 0);

    Watching watching = lifecycle.watch(seen::add);
    turn(ELECTED, false, 0);
    turn(ELECTED, true, 7);
    turn(new RoleChange(3, Kind.FOLLOWER, 2), false, 0);
    threads.settle();
    watching.close();
    turn(new RoleChange(4, Kind.FOLLOWER, 3), false, 0);
    threads.settle();

    assertThat(seen).extracting(Condition::number).containsExactly(2L, 3L, 4L);
    assertThat(seen)
        .extracting(now -> now.role().orElseThrow())
        .containsExactly(Kind.CANDIDATE, Kind.LEADER, Kind.FOLLOWER);
    assertThat(seen).extracting(Condition::leader).containsExactly(0, 1, 2);
  }

  @Test
  void aNodeThatWasElectedIsNotALeaderBeforeItMayAct() {
    turn(CAMPAIGNS, false, 0);

    turn(ELECTED, false, 0);
    assertThat(lifecycle.current().role()).contains(Kind.CANDIDATE);
    assertThat(lifecycle.current().leader()).isZero();
    assertThat(lifecycle.current().phase()).isEqualTo(Condition.Phase.WAITING);
    turn(ELECTED, true, 7);

    assertThat(lifecycle.current().isLeading()).isTrue();
    assertThat(lifecycle.current().phase()).isEqualTo(Condition.Phase.SERVING);
    assertThat(lifecycle.current().firstCommit()).isEqualTo(7);
  }

  @Test
  void aPreCandidateIsShownAsAFollowerUntilItCampaigns() {
    turn(new RoleChange(1, Kind.FOLLOWER, 2), false, 0);
    Watching watching = lifecycle.watch(seen::add);

    turn(new RoleChange(1, Kind.PRE_CANDIDATE, 0), false, 0);
    turn(CAMPAIGNS, false, 0);
    turn(new RoleChange(2, Kind.PRE_CANDIDATE, 0), false, 0);
    turn(new RoleChange(3, Kind.CANDIDATE, 0), false, 0);
    threads.settle();
    watching.close();

    assertThat(seen)
        .extracting(now -> now.role().orElseThrow() + " in " + now.term() + " of " + now.leader())
        .containsExactly(
            "FOLLOWER in 1 of 2",
            "FOLLOWER in 1 of 0",
            "CANDIDATE in 2 of 0",
            "FOLLOWER in 2 of 0",
            "CANDIDATE in 3 of 0");
  }

  @Test
  void thePreVoteOfAFollowerWithoutALeaderPublishesNothing() {
    long before = lifecycle.current().number();

    turn(new RoleChange(1, Kind.PRE_CANDIDATE, 0), false, 0);

    assertThat(lifecycle.current().number()).isEqualTo(before);
  }

  @Test
  void rolesThatChangeWithinATurnArePublishedToo() {
    lifecycle.watch(seen::add);
    threads.settle();

    lifecycle.announce(CAMPAIGNS, ABC);
    lifecycle.announce(new RoleChange(3, Kind.FOLLOWER, 0), ABC);
    turn(new RoleChange(3, Kind.FOLLOWER, 2), false, 0);
    threads.settle();

    assertThat(seen).extracting(Condition::term).containsExactly(1L, 2L, 3L, 3L);
  }

  @Test
  void aSlowSubscriberGetsTheNewestAndSeesHowManyItMissed() {
    lifecycle.watch(seen::add);
    threads.settle();

    for (int term = 2; term <= 2 + LifecycleFeed.MAX_WAITING; term++) {
      turn(new RoleChange(term, Kind.FOLLOWER, 2), false, 0);
    }
    threads.settle();

    assertThat(seen).hasSize(2);
    assertThat(seen.getLast()).isEqualTo(lifecycle.current());
    assertThat(seen.getLast().number() - seen.getFirst().number())
        .isEqualTo(LifecycleFeed.MAX_WAITING + 1);
  }

  @Test
  void aTurnThatChangesNothingPublishesNothing() {
    turn(CAMPAIGNS, false, 0);
    Condition before = lifecycle.current();

    turn(CAMPAIGNS, false, 0);

    assertThat(lifecycle.current()).isSameAs(before);
  }

  @Test
  void theFirstCommitOfATermNeverChanges() {
    RoleChange follows = new RoleChange(2, Kind.FOLLOWER, 3);
    turn(follows, false, 0);
    turn(follows, false, 7);

    turn(follows, false, 900); // the log forgot where the term began
    assertThat(lifecycle.current().firstCommit()).isEqualTo(7);
    turn(new RoleChange(3, Kind.FOLLOWER, 3), false, 0);

    assertThat(lifecycle.current().firstCommit()).isZero();
  }

  @Test
  void theLeadersAddressIsPublishedOnceItIsKnown() {
    RoleChange follows = new RoleChange(2, Kind.FOLLOWER, 2);
    turn(follows, false, 0);
    assertThat(lifecycle.current().leaderAddress()).isEmpty();

    Membership.Member there = new Membership.Member("there:2", 0, false, 0);
    Membership found =
        new Membership(
            List.of(1, 2), List.of(), List.of(), List.of(), new TreeMap<>(Map.of(2, there)));
    lifecycle.update(follows, false, 0, new Configuration(5, found, false));

    assertThat(lifecycle.current().leaderAddress()).isEqualTo("there:2");
    assertThat(lifecycle.current().number()).isEqualTo(3);
  }

  @Test
  void aStoppingNodeKeepsTakingPartUntilItHasStopped() {
    turn(ELECTED, true, 7);

    lifecycle.stopping();
    assertThat(lifecycle.current().isLeading()).isTrue();
    turn(new RoleChange(3, Kind.FOLLOWER, 2), false, 0);
    assertThat(lifecycle.current().phase()).isEqualTo(Condition.Phase.STOPPING);
    assertThat(lifecycle.current().leader()).isEqualTo(2);
    lifecycle.ended(Condition.Phase.STOPPING, null);

    assertThat(lifecycle.current().role()).isEmpty();
    assertThat(lifecycle.current().leader()).isZero();
  }

  @Test
  void noPhaseComesAfterALaterOneAndTheFirstCauseStays() {
    IllegalStateException why = new IllegalStateException("broken");
    lifecycle.ended(Condition.Phase.STOPPING, why);
    lifecycle.stopping();
    lifecycle.ended(Condition.Phase.STOPPED, new IllegalStateException("and unclean"));
    Condition last = lifecycle.current();

    lifecycle.stopping();
    lifecycle.ended(Condition.Phase.STOPPING, null);

    assertThat(lifecycle.current()).isSameAs(last);
    assertThat(last.phase()).isEqualTo(Condition.Phase.STOPPED);
    assertThat(last.cause()).isEqualTo(Optional.of(why));
  }

  private void turn(RoleChange role, boolean mayAct, long firstApplied) {
    lifecycle.update(role, mayAct, firstApplied, ABC);
  }
}

package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.simulation.Scenario;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/// Elections: which candidates get votes, and what ends leadership.
final class ElectionTest {

  private static final Duration TIMEOUT = RaftOptions.DEFAULT.electionTimeout();

  private static RoleChange.Kind role(Scenario s, int id) {
    return s.raft(id).roleChange().role();
  }

  private static Message.AskVote askVote(long term, long index, long logTerm) {
    return new Message.AskVote(term, new Position(index, logTerm), false, false);
  }

  @Test
  @DisplayName("E2: stepping down within a term keeps the vote")
  void steppingDownWithinATermKeepsTheVote() {
    Scenario s = Scenario.of(3).timesOut(1).delivers(1, 2).delivers(2, 1);
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.CANDIDATE);

    s.arrives(2, 1, new Message.Heartbeat(1, 1, 0, 0, 0));

    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.FOLLOWER);
    assertThat(s.raft(1).hardState()).isEqualTo(new HardState(1, 1));
    assertThat(s.node(1).disk().durable().hard()).isEqualTo(new HardState(1, 1));
  }

  @Test
  @DisplayName("E3: a log is more up-to-date by its last term first, by its length second")
  void aLogIsMoreUpToDateByItsTermFirst() {
    Scenario s = Scenario.of(3).elects(1).proposes(1, "a").deliversAll(); // logs end at 2/1

    s.passes(TIMEOUT).arrives(3, 2, askVote(5, 1, 1));
    assertThat(s.raft(2).hardState()).isEqualTo(new HardState(5, 0));
    s.arrives(3, 2, askVote(6, 9, 0));
    assertThat(s.raft(2).hardState()).isEqualTo(new HardState(6, 0));
    s.arrives(3, 2, askVote(7, 1, 2));

    assertThat(s.raft(2).hardState()).isEqualTo(new HardState(7, 3));
  }

  @Test
  @DisplayName("E4: a higher term in any message ends leadership, requests and responses alike")
  void aHigherTermInAnyMessageEndsLeadership() {
    Position end = new Position(1, 1);
    for (Message message :
        List.of(
            new Message.AskVote(5, end, false, true),
            new Message.Vote(5, false, false),
            new Message.Vote(5, true, false),
            new Message.Vote(5, false, true),
            new Message.Replicate(5, 1, end, List.of(), 0, 0),
            new Message.Replicated(5, 1, 1, 0),
            new Message.Conflict(5, 1, 1, Position.ORIGIN),
            new Message.Heartbeat(5, 1, 0, 0, 0),
            new Message.HeartbeatAck(5, 1, 0, 0),
            new Message.Outdated(5),
            new Message.CampaignNow(5))) {
      Scenario s = Scenario.of(3).elects(1).arrives(2, 1, message);
      assertThat(role(s, 1)).as("%s", message).isEqualTo(RoleChange.Kind.FOLLOWER);
      assertThat(s.raft(1).hardState().term()).as("%s", message).isEqualTo(5);
    }
  }

  @Test
  @DisplayName("E4: pre-vote traffic changes no term")
  void preVoteTrafficChangesNoTerm() {
    Scenario s = Scenario.of(3).elects(1);

    s.arrives(2, 1, new Message.AskVote(9, new Position(9, 9), true, false));
    s.arrives(2, 1, new Message.Vote(9, true, true));

    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(1).hardState().term()).isEqualTo(1);
  }

  @Test
  @DisplayName("E5: a pre-vote for an old term gets a response with the new term")
  void aPreVoteForAnOldTermGetsAResponseWithTheNewTerm() {
    Scenario s = Scenario.of(3).passes(TIMEOUT).arrives(3, 2, askVote(8, 0, 0)).losesAll();

    s.arrives(1, 2, new Message.AskVote(3, new Position(50, 2), true, false));

    assertThat(s.inFlight(2, 1)).containsExactly(new Message.Vote(8, false, true));
  }

  @Test
  @DisplayName(
      "E5: a long log of an old term and a short log of a new term do not block each other")
  void aLongLogAndANewTermDoNotBlockEachOther() {
    // n1 has the entries; n2, without them, has seen a much later term; n3 is gone.
    Scenario s = Scenario.of(3).elects(1).isolates(2).proposes(1, "a").deliversAll();
    s.crashes(3).passes(TIMEOUT).arrives(3, 2, askVote(40, 9, 9)).losesAll().heals();
    s.looksAtClock(1);
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.FOLLOWER);

    for (int i = 0; i < 6 && role(s, 1) != RoleChange.Kind.LEADER; i++) {
      s.timesOut(1 + i % 2).deliversAll();
    }
    s.beats(1);

    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(2).last()).isEqualTo(s.raft(1).last());
  }

  @Test
  @DisplayName("E6: a pre-candidate forgets its leader, and the responses to an earlier request")
  void aPreCandidateForgetsItsLeader() {
    Scenario s = Scenario.of(5).elects(1).isolates(2).passes(TIMEOUT).heals().timesOut(2);
    assertThat(s.raft(2).roleChange().leader()).isZero();
    s.arrives(3, 2, new Message.Vote(2, true, true)).losesAll().timesOut(2);

    s.arrives(4, 2, new Message.Vote(2, true, true));

    assertThat(role(s, 2))
        .as("n3's response was to the first request")
        .isEqualTo(RoleChange.Kind.PRE_CANDIDATE);
  }

  @Test
  @DisplayName("E7: a leader whose messages arrive but which gets no responses steps down")
  void aLeaderWithoutResponsesStepsDown() {
    Scenario s = Scenario.of(3).elects(1).beats(1).cuts(2, 1).cuts(3, 1);
    for (int i = 0; i < 5; i++) {
      s.beats(1);
    }
    assertThat(role(s, 1)).isNotEqualTo(RoleChange.Kind.LEADER);

    s.passes(TIMEOUT).elects(2);

    assertThat(role(s, 2)).isEqualTo(RoleChange.Kind.LEADER);
  }

  @Test
  @DisplayName("E7: an isolated node does not disturb the cluster")
  void anIsolatedNodeDoesNotDisturbTheCluster() {
    Scenario s = Scenario.of(3).elects(1).cuts(1, 3).cuts(2, 3);
    for (int i = 0; i < 20; i++) {
      s.beats(1).looksAtClock(3).deliversAll();
    }

    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(1).hardState().term()).isEqualTo(1);
  }

  @Test
  @DisplayName("E8, E12: a learner grants votes, asks for none, and is a learner after a restart")
  void aLearnerGrantsVotesAndAsksForNone() {
    Membership membership = new Membership(List.of(1, 2), List.of(), List.of(3));
    Scenario s = new Scenario(membership, RaftOptions.DEFAULT).crashes(3).starts(3);
    assertThat(role(s, 3)).isEqualTo(RoleChange.Kind.LEARNER);
    assertThat(s.raft(3).nextDeadline()).isEqualTo(Long.MAX_VALUE);

    s.passes(TIMEOUT.multipliedBy(10)).looksAtClock(3).arrives(1, 3, askVote(1, 0, 0));

    assertThat(s.inFlight(3, 1)).containsExactly(new Message.Vote(1, true, false));
    assertThat(role(s, 3)).isEqualTo(RoleChange.Kind.LEARNER);
  }

  /// Found by the simulator (seed 1003419): a removed node named the last leader forever.
  @Test
  void aLearnerThatHearsNoLeaderKnowsNone() {
    Membership membership =
        new Membership(List.of(1, 2), List.of(), List.of(3))
            .withDetails(Map.of(3, new Membership.Member("", 0, true, 0)));
    Scenario s = new Scenario(membership, RaftOptions.DEFAULT).elects(1).beats(1);
    assertThat(s.raft(3).roleChange().leader()).isEqualTo(1);

    s.passes(TIMEOUT.multipliedBy(2)).looksAtClock(3);

    assertThat(s.raft(3).roleChange().leader()).isZero();
    assertThat(s.raft(3).nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  @DisplayName("E8: a learner counts for nothing")
  void aLearnerCountsForNothing() {
    Membership membership =
        new Membership(List.of(1, 2), List.of(), List.of(3))
            .withDetails(Map.of(3, new Membership.Member("", 0, true, 0)));
    Scenario s = new Scenario(membership, RaftOptions.DEFAULT).elects(1).beats(1).crashes(2);
    s.proposes(1, "a").reads(1, "r").effects();

    for (int i = 0; i < 3; i++) {
      s.beats(1);
    }

    assertThat(s.raft(3).last()).isEqualTo(new Position(2, 1));
    assertThat(s.raft(1).commit()).isEqualTo(1);
    assertThat(s.effects()).noneMatch(e -> e instanceof Effect.ServeReads);
    s.beats(1).beats(1);
    assertThat(role(s, 1)).isNotEqualTo(RoleChange.Kind.LEADER);
  }

  @Test
  @DisplayName("E9: a candidate that only the outgoing half contains counts itself there")
  void aCandidateOfTheOutgoingHalfCountsItself() {
    Membership joint = new Membership(List.of(3), List.of(1, 2), List.of());
    Scenario s = new Scenario(joint, RaftOptions.DEFAULT);

    s.elects(1);

    RoleChange elected = new RoleChange(1, RoleChange.Kind.LEADER, 1);
    assertThat(s.effects()).contains(new Effect.Announce(elected));
    assertThat(s.raft(3).roleChange().role())
        .as("M2, M7: the joint configuration is left, and who has no vote lets another lead")
        .isEqualTo(RoleChange.Kind.LEADER);
  }

  @Test
  @DisplayName("M5: in a joint configuration every decision needs a majority of both halves")
  void everyDecisionOfAJointConfigurationNeedsBothHalves() {
    Membership joint = new Membership(List.of(3, 4, 5), List.of(1, 2, 3), List.of());
    Scenario s = new Scenario(joint, RaftOptions.DEFAULT).cuts(1, 4).cuts(1, 5);
    s.elects(1);
    assertThat(role(s, 1)).as("votes: 1, 2 and 3").isNotEqualTo(RoleChange.Kind.LEADER);
    s.heals().timesOut(1);
    for (int voter : List.of(2, 3, 4)) {
      s.delivers(1, voter).delivers(voter, 1);
    }
    for (int voter : List.of(2, 3, 4)) { // they would; now they do
      s.delivers(1, voter).delivers(voter, 1);
    }
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);

    s.isolates(4).isolates(5).loses(1, 4).loses(1, 5).proposes(1, "a").deliversAll();
    s.beats(1);
    assertThat(s.raft(1).commit()).as("on 1, 2 and 3").isZero();
    assertThat(s.raft(1).leaseUntil()).isLessThan(s.now());
    s.beats(1).beats(1).beats(1);
    assertThat(role(s, 1)).as("hears 2 and 3").isNotEqualTo(RoleChange.Kind.LEADER);
  }

  @Test
  @DisplayName("E12: a lone voter starts as a follower and goes through an election")
  void aLoneVoterStartsAsAFollower() {
    Scenario s = Scenario.of(1).elects(1).proposes(1, "a").crashes(1).starts(1);
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.FOLLOWER);

    s.elects(1);

    assertThat(s.raft(1).roleChange()).isEqualTo(new RoleChange(2, RoleChange.Kind.LEADER, 1));
    assertThat(s.node(1).applied()).hasSize(3);
  }

  @Test
  @DisplayName("M9: a new leader is not deposed before a peer could respond")
  void aNewLeaderIsNotDeposedBeforePeersCouldRespond() {
    Scenario s = Scenario.of(3).elects(1).losesAll();

    s.passes(RaftOptions.DEFAULT.heartbeatInterval()).looksAtClock(1);

    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);
  }

  @Test
  void aFollowerWhoseConnectionToTheLeaderBrokeAsksSoonerButKeepsItsPromise() {
    Scenario s = Scenario.of(3).elects(1).beats(1);
    long heard = s.now();

    s.tellsUnreachable(2, 1);

    assertThat(s.raft(2).nextDeadline())
        .isBetween(heard + TIMEOUT.toNanos(), heard + TIMEOUT.toNanos() * 5 / 4);
  }

  @Test
  void aSilentLeaderIsGivenTimeWhileTheConnectionStands() {
    RaftOptions patient = RaftOptions.DEFAULT.withLeaderPatience(3);
    Scenario s = new Scenario(Scenario.votersUpTo(3), patient).elects(1).beats(1);
    long heard = s.now();
    assertThat(s.raft(2).nextDeadline())
        .isBetween(heard + 3 * TIMEOUT.toNanos(), heard + 4 * TIMEOUT.toNanos());

    s.isolates(1).passes(TIMEOUT.multipliedBy(2)).looksAtClock(1);
    assertThat(role(s, 1)).as("hears nothing either").isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(1).leaseUntil()).as("the lease is no longer").isLessThan(s.now());

    s.tellsUnreachable(2, 1).elects(2);
    assertThat(role(s, 2)).as("its promise was over").isEqualTo(RoleChange.Kind.LEADER);
    s.passes(TIMEOUT).looksAtClock(1);
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.FOLLOWER);
  }

  @Test
  void aMemberThatIsAloneDoesNotWaitForALeader() {
    Scenario s = Scenario.of(1).looksAtClock(1).deliversAll();

    assertThat(s.raft(1).roleChange().role()).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.now()).isLessThan(RaftOptions.DEFAULT.electionTimeout().toNanos());
  }

  @Test
  void twoLeadersOfOneTermStopTheNodeThatSeesThem() {
    for (int witness : new int[] {1, 3}) {
      Scenario s = Scenario.of(3).elects(1);
      s.node(witness).expectToFail();

      s.arrives(2, witness, new Message.Heartbeat(1, 1, 0, 0, 0));

      assertThat(s.effects().getLast()).isInstanceOf(Effect.Fatal.class);
    }
  }

  @Test
  @DisplayName("D2, D3: a candidate requests votes only when its own term is on disk")
  void aCandidateRequestsVotesOnlyWhenItsTermIsDurable() {
    // A candidate whose term is not on disk may crash, come back with the old term and a shorter
    // log, and stand in the same term again; votes granted to its first log would then elect its
    // second one.
    Scenario s = Scenario.of(3).holdsDisk(1);

    s.timesOut(1).delivers(1, 2).delivers(2, 1);

    assertThat(s.raft(1).roleChange().role()).isEqualTo(RoleChange.Kind.CANDIDATE);
    assertThat(s.inFlight(1, 2)).isEmpty();
    s.syncsOne(1);
    assertThat(s.inFlight(1, 2))
        .containsExactly(new Message.AskVote(1, Position.ORIGIN, false, false));
  }

  @Test
  @DisplayName("R4: a promise to protect the leader holds against a candidate of the own term too")
  void aVoterThatLearntOfAHigherTermStillProtectsTheLeaderItHeard() {
    // n2 has just promised n1, in term 1, to elect no other leader. Then a long-delayed response
    // takes it to term 2 without a vote. If it now voted, n3 could lead while n1 still trusts its
    // lease.
    Scenario s = Scenario.of(3).elects(1).beats(1);
    assertThat(s.raft(1).leaseUntil()).isGreaterThan(s.now());

    s.arrives(3, 2, new Message.Vote(2, false, true));
    assertThat(s.raft(2).hardState()).isEqualTo(new HardState(2, 0));
    s.arrives(3, 2, new Message.AskVote(2, s.raft(3).last(), false, false));

    assertThat(s.raft(1).leaseUntil()).isGreaterThan(s.now());
    assertThat(s.raft(2).hardState().vote()).isZero();
    s.passes(TIMEOUT).arrives(3, 2, new Message.AskVote(2, s.raft(3).last(), false, false));
    assertThat(s.raft(2).hardState().vote()).isEqualTo(3);
  }

  @Test
  @DisplayName("S7: a leader whose disk does not respond hands over")
  void aLeaderWhoseDiskDoesNotRespondHandsOver() {
    Scenario s = Scenario.of(3).elects(1).holdsDisk(1).proposes(1, "a").deliversAll();
    for (int i = 0; i < 50 && s.raft(1).roleChange().role() == RoleChange.Kind.LEADER; i++) {
      s.beats(1);
    }

    assertThat(s.raft(2).roleChange().role()).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(2).commit()).isEqualTo(s.raft(2).last().index());
    assertThat(s.now()).isLessThan(7 * TIMEOUT.toNanos());
  }

  @Test
  void aLoneVoterKeepsLeadingHoweverSlowItsDiskIs() {
    Scenario s = Scenario.of(1).elects(1).holdsDisk(1).proposes(1, "a");

    s.passes(TIMEOUT.multipliedBy(20)).looksAtClock(1).releasesDisk(1);

    assertThat(s.raft(1).commit()).isEqualTo(2);
  }

  @Test
  void clusterTimeContinuesWhereThePreviousLeaderLeftIt() {
    Scenario s = Scenario.of(3).elects(1);
    for (int beat = 0; beat < 100; beat++) {
      s.beats(1);
    }
    s.proposes(1, "late").deliversAll().crashes(1).passes(TIMEOUT.multipliedBy(2));

    s.elects(2).proposes(2, "later").deliversAll();

    List<Long> times = s.node(2).applied().stream().map(Entry::time).toList();
    assertThat(times).hasSize(4).isSorted();
    assertThat(times.get(1)).isGreaterThan(times.get(0));
  }

  @Test
  @DisplayName("S7: a leader whose log failed hands over to a voter that it can reach")
  void aLeaderWhoseLogFailedHandsOverToAVoterThatItCanReach() {
    Scenario s = Scenario.of(3).elects(1).proposes(1, "a").deliversAll();
    s.isolates(2).beats(1).beats(1).beats(1).beats(1).beats(1);
    s.effects();
    s.node(1).expectToFail();

    s.on(1, new Event.StorageFailed(new java.io.IOException("no space left")));

    assertThat(s.inFlight(1, 3)).contains(new Message.CampaignNow(1));
    assertThat(s.raft(1).roleChange().role()).isNotEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(1).leaseUntil()).isEqualTo(Long.MIN_VALUE);
    List<Effect> effects = s.effects();
    assertThat(effects.getLast()).isInstanceOf(Effect.Fatal.class);
    assertThat(effects).filteredOn(e -> e instanceof Effect.Announce).hasSize(1);
  }
}

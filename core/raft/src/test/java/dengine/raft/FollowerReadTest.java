package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.simulation.FollowerReads.Request;
import dengine.raft.simulation.Scenario;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// When a follower's request for a read index replaces a round of heartbeats (rules R7 and R8).
final class FollowerReadTest {

  private static final Request OF_NODE_2 = new Request(2, 1, 1);

  @Test
  void aVoterOfThreeNeedsNoRound() {
    Scenario s = Scenario.of(3).elects(1).beats(1);

    assertThat(ask(s, OF_NODE_2))
        .containsExactly(new Effect.ServeReads(List.of(OF_NODE_2), s.raft(1).commit()));
    assertThat(s.raft(1).confirmingRequests()).isEqualTo(1);
  }

  @Test
  void theFollowerGetsTheCommitIndexThatItMustWaitFor() {
    Scenario s = Scenario.of(3).elects(1).beats(1).proposes(1, "a").delivers(1, 2).delivers(2, 1);
    assertThat(s.delivers(1, 2).raft(2).commit()).isLessThan(s.raft(1).commit());

    ask(s, OF_NODE_2);

    assertThat(s.delivers(1, 2).raft(2).commit()).isEqualTo(s.raft(1).commit());
  }

  @Test
  void aRequestOfAnotherTermNeedsARound() {
    Scenario s = Scenario.of(3).elects(1).beats(1);

    assertNeedsARound(s, new Request(2, 0, 1));
    assertNeedsARound(s, new Request(2, 2, 2));
  }

  @Test
  void aLearnerOrAStrangerNeedsARound() {
    Membership members = new Membership(List.of(1, 2, 3), List.of(), List.of(4));
    Scenario s = new Scenario(members, RaftOptions.DEFAULT).elects(1);

    assertNeedsARound(s, new Request(4, 1, 1));
    assertNeedsARound(s, new Request(9, 1, 1));
  }

  @Test
  void aVoterOfMoreThanThreeNeedsARound() {
    assertNeedsARound(Scenario.of(4).elects(1).beats(1), OF_NODE_2);
    assertNeedsARound(Scenario.of(5).elects(1).beats(1), OF_NODE_2);
  }

  @Test
  void aChangeOfTheVotersNeedsRoundsUntilItIsComplete() {
    Scenario s = Scenario.of(3).elects(1).beats(1).asksFor(1, new MembershipChange.Demote(3));
    assertThat(s.raft(1).membership().isJoint()).isTrue();
    assertThat(served(ask(s, OF_NODE_2))).isEmpty();

    s.delivers(1, 2).delivers(2, 1);
    assertThat(s.raft(1).membership().isJoint()).isFalse();
    assertNeedsARound(s, new Request(2, 1, 2));

    assertThat(served(ask(s, new Request(2, 1, 3)))).hasSize(1);
    assertNeedsARound(s, new Request(3, 1, 1));
  }

  @Test
  void aLearnersRequestCountsIfItArrivesAfterThePromotion() {
    Membership members = new Membership(List.of(1, 2), List.of(), List.of(3));
    Scenario s = new Scenario(members, RaftOptions.DEFAULT).elects(1);
    assertThat(s.raft(3).roleChange().role()).isEqualTo(RoleChange.Kind.LEARNER);
    Request delayed = new Request(3, s.raft(3).hardState().term(), 1);

    s.beats(1).beats(1).asksFor(1, new MembershipChange.Promote(List.of(3))).deliversAll();

    assertThat(served(ask(s, delayed))).containsExactly(delayed);
  }

  @Test
  void aNewLeaderFirstCommitsAnEntryOfItsTerm() {
    Scenario s = Scenario.of(3).timesOut(1);
    s.delivers(1, 2).delivers(2, 1).delivers(1, 2).delivers(2, 1);

    assertNeedsARound(s, OF_NODE_2);
  }

  @Test
  void aRequestIsRejectedDuringATransfer() {
    Scenario s = Scenario.of(3).elects(1).beats(1).transfers(1, 3);

    assertThat(ask(s, OF_NODE_2))
        .containsExactly(new Effect.Refuse(OF_NODE_2, new Refusal.Transferring(3)));
  }

  @Test
  void aRequestConfirmsNeitherOtherReadsNorTheLease() {
    Scenario s = Scenario.of(3).elects(1).beats(1).reads(1, "earlier").losesAll();
    long lease = s.raft(1).leaseUntil();
    List<Raft.PeerProgress> contacts = s.raft(1).peers();

    List<Effect> effects =
        ask(s.passes(Duration.ofMillis(1)), OF_NODE_2, new Scenario.Name("later"));

    assertThat(served(effects)).containsExactly(OF_NODE_2);
    assertThat(s.raft(1).leaseUntil()).isEqualTo(lease);
    assertThat(s.raft(1).peers()).isEqualTo(contacts);
  }

  private static void assertNeedsARound(Scenario s, Request request) {
    assertThat(served(ask(s, request))).isEmpty();
    assertThat(served(s.deliversAll().effects())).contains(request);
  }

  /// The immediate effects of reads on node 1.
  private static List<Effect> ask(Scenario s, Ticket... reads) {
    s.effects();
    return s.on(1, new Event.ReadAsked(List.of(reads))).effects();
  }

  private static List<Ticket> served(List<Effect> effects) {
    return effects.stream()
        .filter(Effect.ServeReads.class::isInstance)
        .flatMap(effect -> ((Effect.ServeReads) effect).tickets().stream())
        .toList();
  }
}

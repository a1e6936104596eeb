package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.simulation.Scenario;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/// Membership changes (§6; thesis chapter 4).
final class ReconfigurationTest {

  private static final Duration TIMEOUT = RaftOptions.DEFAULT.electionTimeout();

  private static MembershipChange add(int id) {
    return new MembershipChange.Add(id, new Membership.Member("n" + id, id * 10L, true, 0));
  }

  private static MembershipChange remove(Integer... ids) {
    return new MembershipChange.Remove(List.of(ids));
  }

  private static RoleChange.Kind role(Scenario s, int id) {
    return s.raft(id).roleChange().role();
  }

  /// Why the last thing that was asked for is not done; empty if it is.
  private static Optional<Refusal> rejection(Scenario s) {
    Optional<Refusal> last = Optional.empty();
    for (Effect effect : s.effects()) {
      if (effect instanceof Effect.Refuse(Ticket unusedTicket, Refusal why)) {
        last = Optional.of(why);
      } else if (effect instanceof Effect.Accept) {
        last = Optional.empty();
      }
    }
    return last;
  }

  private static Scenario ledByNode1(int voters, Integer... spares) {
    return Scenario.bootstrapped(voters, spares).elects(1).beats(1);
  }

  private static void beatsForALongTime(Scenario s) {
    for (int i = 0; i < 6; i++) {
      s.beats(1);
    }
    s.effects();
  }

  @Test
  @DisplayName("M1: no change before an entry of the leader's own term is committed")
  void nothingChangesBeforeAnEntryOfTheOwnTermIsCommitted() {
    Scenario s = Scenario.bootstrapped(3, 4).timesOut(1);
    s.delivers(1, 2).delivers(2, 1).delivers(1, 2).delivers(2, 1);
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);

    s.asksFor(1, add(4));

    assertThat(rejection(s)).containsInstanceOf(Refusal.ChangeInProgress.class);
    s.deliversAll().asksFor(1, add(4));
    assertThat(rejection(s)).isEmpty();
  }

  @Test
  @DisplayName("M7: a voter that did not elect the new leader does not count as silent at once")
  void aNewLeaderFirstLearnsWhichPeersRespond() {
    Scenario s = Scenario.bootstrapped(3).timesOut(1);
    while (s.raft(1).commit() == 0) {
      s.delivers(1, 2).delivers(2, 1);
    }

    s.asksFor(1, remove(2));

    assertThat(rejection(s)).containsInstanceOf(Refusal.ChangeInProgress.class);
    s.deliversAll().asksFor(1, remove(2));
    assertThat(rejection(s)).isEmpty();
  }

  @Test
  @DisplayName("M1: one change at a time")
  void oneChangeAtATime() {
    Scenario s = ledByNode1(3, 4, 5).asksFor(1, add(4));

    s.asksFor(1, add(5));

    assertThat(rejection(s)).containsInstanceOf(Refusal.ChangeInProgress.class);
    assertThat(s.raft(1).membership().learners()).containsExactly(4);
    s.deliversAll().asksFor(1, add(5));
    assertThat(s.raft(1).membership().learners()).containsExactly(4, 5);
  }

  @Test
  @DisplayName("M1: nor while a joint configuration is not left, or leadership is handed over")
  void noChangeWhileSomethingElseIsInProgress() {
    Scenario s = ledByNode1(3, 4).asksFor(1, new MembershipChange.Demote(3));
    assertThat(s.raft(1).membership().isJoint()).isTrue();
    s.effects();
    s.asksFor(1, add(4));
    assertThat(rejection(s)).containsInstanceOf(Refusal.ChangeInProgress.class);

    s.deliversAll().isolates(2).proposes(1, "a").transfers(1, 2).asksFor(1, add(4));

    assertThat(rejection(s)).contains(new Refusal.Transferring(2));
  }

  @Test
  void aRejectedTransferSaysWhyAndListsTheVoters() {
    Scenario s = ledByNode1(3, 4).asksFor(1, add(4)).deliversAll();
    s.effects();

    s.transfers(1, 1);
    assertThat(rejection(s)).contains(new Refusal.Invalid("node 1 is already the leader"));
    s.transfers(1, 4);
    assertThat(rejection(s))
        .contains(new Refusal.Invalid("node 4 is not a voter; the voters are 1, 2, 3"));
    s.transfers(1, 9);
    assertThat(rejection(s))
        .contains(
            new Refusal.Invalid("node 9 is not a member of the cluster; the voters are 1, 2, 3"));
    Scenario alone = ledByNode1(1);
    alone.transfers(1, 0);
    assertThat(rejection(alone))
        .contains(new Refusal.Invalid("node 1 is the only voter, so no other node can lead"));
  }

  @Test
  void onlyALeaderChangesMembers() {
    Scenario s = ledByNode1(3, 4).asksFor(2, add(4));

    assertThat(rejection(s)).contains(new Refusal.NotLeader(1));
  }

  @Test
  @DisplayName("M2: a joint configuration is left when both halves have committed it")
  void aJointConfigurationIsLeftWhenBothHalvesHaveCommittedIt() {
    Scenario s = ledByNode1(3).isolates(2).asksFor(1, new MembershipChange.Demote(3));
    s.deliversAll();
    assertThat(s.raft(1).membership().isJoint()).as("on 1 and 3 of 1 and 2").isTrue();

    s.heals().beats(1).beats(1).beats(1);

    assertThat(s.raft(1).membership().isJoint()).isFalse();
    assertThat(s.raft(1).membership().voters()).containsExactly(1, 2);
    assertThat(s.raft(1).membership().learners()).containsExactly(3);
    assertThat(role(s, 3)).isEqualTo(RoleChange.Kind.LEARNER);
  }

  @Test
  @DisplayName("M2, M3: a new leader leaves what its predecessor entered, and not before it may")
  void aNewLeaderLeavesTheJointConfigurationOfItsPredecessor() {
    Scenario s = ledByNode1(5).asksFor(1, new MembershipChange.Demote(5));
    s.delivers(1, 2).delivers(1, 3).crashes(1).losesAll().passes(TIMEOUT);
    s.timesOut(2);
    for (int i = 0; i < 2; i++) { // they would; now they do
      for (int voter : List.of(3, 4, 5)) {
        s.delivers(2, voter).delivers(voter, 2);
      }
    }
    assertThat(role(s, 2)).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(2).membership().isJoint()).as("not committed by this leader").isTrue();

    s.deliversAll().beats(2);

    for (int id : List.of(2, 3, 4, 5)) {
      assertThat(s.raft(id).membership().voters()).containsExactly(1, 2, 3, 4);
      assertThat(s.raft(id).membership().learners()).containsExactly(5);
    }
  }

  @Test
  @DisplayName("M4: a configuration that is truncated gives way to the one before it")
  void aTruncatedConfigurationGivesWayToTheOneBefore() {
    for (boolean restarts : new boolean[] {false, true}) {
      Scenario s = ledByNode1(3, 4);
      Membership before = s.raft(1).membership();
      s.isolates(1).asksFor(1, add(4));
      assertThat(s.raft(1).membership().learners()).containsExactly(4);
      if (restarts) {
        s.crashes(1).starts(1);
        assertThat(s.raft(1).membership().learners()).containsExactly(4);
      }
      s.losesAll().passes(TIMEOUT).elects(2).effects();

      s.heals().beats(2).beats(2);

      assertThat(s.raft(1).membership()).isEqualTo(before);
      assertThat(s.effects()).contains(new Effect.Configured(0, before, false));
    }
  }

  @Test
  @DisplayName("M4: a configuration that takes another one's place at the same index takes effect")
  void aConfigurationAtTheIndexOfAnotherTakesEffect() {
    Scenario s = ledByNode1(3, 4).isolates(1).asksFor(1, remove(3)).losesAll();
    long index = s.raft(1).membershipIndex();
    Membership other = s.raft(2).membership().withDetails(java.util.Map.of());
    Entry entry = new Entry(index, 7, 0, Entry.Kind.MEMBERSHIP, other.encode());
    Position previous = new Position(index - 1, 1);
    s.effects();

    s.arrives(2, 1, new Message.Replicate(7, 1, previous, List.of(entry), 0, 0));

    assertThat(s.effects()).contains(new Effect.Configured(index, other, false));
  }

  @Test
  @DisplayName("M6: with fewer voters more is committed at once")
  void fewerVotersCommitMoreAtOnce() {
    Scenario s = ledByNode1(5).asksFor(1, remove(4, 5)).delivers(1, 2).delivers(1, 3);
    s.proposes(1, "a").delivers(1, 2).delivers(2, 1);
    long written = s.raft(1).last().index();
    assertThat(s.raft(1).commit()).as("the joint one is on 1 and 2 only").isLessThan(written - 1);

    s.delivers(3, 1);

    assertThat(s.raft(1).membership().voters()).containsExactly(1, 2, 3);
    assertThat(s.raft(1).commit()).as("on 1 and 2").isEqualTo(written);
  }

  @Test
  @DisplayName("M6: reads do not wait for a response from a voter that has left")
  void aReadThatWaitedForAVoterThatLeftIsServed() {
    Scenario s = ledByNode1(2).reads(1, "r").loses(1, 2);
    s.asksFor(1, remove(2)).effects();

    s.deliversAll();

    assertThat(s.raft(1).membership().voters()).containsExactly(1);
    assertThat(s.effects()).anyMatch(e -> e instanceof Effect.ServeReads);
  }

  @Test
  @DisplayName("M7: a leader that removes itself informs the others before it steps down")
  void aLeaderThatRemovesItselfHandsOver() {
    Scenario s = ledByNode1(3);

    s.asksFor(1, remove(1)).deliversAll();

    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEARNER);
    assertThat(List.of(role(s, 2), role(s, 3))).contains(RoleChange.Kind.LEADER);
    assertThat(s.raft(2).membership().voters()).containsExactly(2, 3);
    assertThat(s.raft(1).nextDeadline()).as("starts no elections").isEqualTo(Long.MAX_VALUE);
  }

  @Test
  @DisplayName("M7: of two voters one can go, and what it knew is not needed to continue")
  void ofTwoVotersOneCanGo() {
    Scenario s = ledByNode1(2).asksFor(1, remove(1)).deliversAll();

    s.crashes(1).beats(2).proposes(2, "a").deliversAll();

    assertThat(s.raft(2).commit()).isEqualTo(s.raft(2).last().index());
  }

  @Test
  @DisplayName("M7: the last voter stays")
  void theLastVoterStays() {
    Scenario s = ledByNode1(1).asksFor(1, remove(1));
    assertThat(rejection(s)).contains(new Refusal.WouldLoseQuorum("no voter would be left"));
  }

  @Test
  @DisplayName("M7: no change begins that the responding voters could not finish")
  void noChangeThatCouldNotBeFinishedIsBegun() {
    Scenario s = ledByNode1(3).isolates(3);
    beatsForALongTime(s);

    s.asksFor(1, remove(2));

    assertThat(rejection(s))
        .contains(
            new Refusal.WouldLoseQuorum(
                "of the new voters [1, 3], [3] are not responding or are far behind"));
    s.asksFor(1, remove(3));
    assertThat(rejection(s)).as("the other two are enough").isEmpty();
  }

  @Test
  @DisplayName("M14: a change leaves one of the healthiest voters")
  void aChangeLeavesOneOfTheHealthiestVoters() {
    Scenario s = ledByNode1(3);
    beatsForALongTime(s);
    s.raft(1).setUnhealthy(List.of(2, 3), List.of(3));

    s.asksFor(1, remove(1));

    assertThat(rejection(s))
        .contains(
            new Refusal.WouldLoseQuorum(
                "the new voters [2, 3] have diverged, are being repaired or are not responding"));
    s.raft(1).setUnhealthy(List.of(1, 2, 3), List.of(3));
    s.asksFor(1, remove(1, 2));
    assertThat(rejection(s)).as("a diverged voter at least serves").isPresent();
    s.asksFor(1, remove(1));
    assertThat(rejection(s)).isEmpty();
  }

  @Test
  @DisplayName("M14: a voter that is down can be removed or replaced, even if the others diverged")
  void aVoterThatIsDownIsNotTheHealthiest() {
    Membership.Member newDisk = new Membership.Member("n3", 999, false, 0);
    for (MembershipChange change : List.of(remove(3), new MembershipChange.Add(3, newDisk))) {
      Scenario s = ledByNode1(3).isolates(3);
      beatsForALongTime(s);
      beatsForALongTime(s);
      s.raft(1).setUnhealthy(List.of(1, 2), List.of());

      s.asksFor(1, change);

      assertThat(rejection(s)).isEmpty();
      assertThat(s.raft(1).membership().voters()).containsExactly(1, 2);
    }
  }

  @Test
  @DisplayName("M14: a new leader does not rely on a voter that has not responded yet")
  void aVoterThatHasNotRespondedIsNotReliedOn() {
    Scenario s = Scenario.bootstrapped(4).isolates(4).elects(1).beats(1);
    s.raft(1).setUnhealthy(List.of(2, 3), List.of());

    s.asksFor(1, remove(1));

    assertThat(rejection(s).orElseThrow().toString()).contains("[2, 3, 4] have diverged");
  }

  @Test
  @DisplayName("E8: a removed node whose log is needed may still lead, until its removal commits")
  void aNodeWhoseRemovalIsNotCommittedMayStillLead() {
    // n1 has committed the joint configuration, alone has the one without itself, and n3 is gone.
    Scenario s = ledByNode1(4).asksFor(1, remove(1)).delivers(1, 2).delivers(1, 3);
    s.delivers(2, 1).delivers(3, 1).crashes(3).crashes(1).losesAll().starts(1);
    assertThat(s.raft(1).membership().voters()).containsExactly(2, 3, 4);
    assertThat(s.raft(1).membership().isJoint()).isFalse();
    s.passes(TIMEOUT.multipliedBy(2)).elects(2).timesOut(2).deliversAll();
    assertThat(role(s, 2)).as("needs n1, whose log is longer").isNotEqualTo(RoleChange.Kind.LEADER);

    s.passes(TIMEOUT.multipliedBy(2)).elects(1);

    assertThat(s.effects())
        .anyMatch(
            e ->
                e instanceof Effect.Announce(RoleChange change)
                    && change.role() == RoleChange.Kind.LEADER
                    && change.leader() == 1
                    && change.term() > 1);
    assertThat(s.raft(2).membership().voters()).containsExactly(2, 3, 4);
    assertThat(List.of(role(s, 2), role(s, 4))).contains(RoleChange.Kind.LEADER);
  }

  @Test
  @DisplayName(
      "E8: a removed node that comes back learns of its removal, and stops asking for votes")
  void aRemovedNodeStopsAskingForVotes() {
    Scenario s = ledByNode1(3).isolates(3).asksFor(1, remove(3)).deliversAll().heals();
    beatsForALongTime(s);

    s.looksAtClock(3).deliversAll();

    assertThat(s.raft(3).isRemoved()).isTrue();
    s.effects();
    s.timesOut(3).looksAtClock(3);
    assertThat(s.effects()).noneMatch(e -> e instanceof Effect.Send);
    assertThat(role(s, 1)).isEqualTo(RoleChange.Kind.LEADER);
  }

  @Test
  @DisplayName("E8: so does one whose log has its removal, but not that it was committed")
  void aNodeThatRemovedItselfWithoutHearingOfTheCommitAsksNoMore() {
    Scenario s = ledByNode1(3).asksFor(1, remove(1)).delivers(1, 2).delivers(1, 3);
    s.delivers(2, 1).delivers(3, 1).delivers(1, 2).delivers(1, 3);
    s.isolates(1).crashes(1).losesAll().starts(1);
    s.passes(TIMEOUT.multipliedBy(2)).elects(2).beats(2);
    assertThat(s.raft(2).membershipIndex()).isEqualTo(s.raft(1).membershipIndex());

    s.heals().timesOut(1).deliversAll();

    assertThat(s.raft(1).isRemoved()).isTrue();
  }

  @Test
  @DisplayName("M10: a member that stays keeps its progress; another disk starts from scratch")
  void aMemberThatStaysKeepsItsProgress() {
    Scenario s = ledByNode1(3, 4).proposes(1, "a").deliversAll();
    List<Raft.PeerProgress> before = s.raft(1).peers();

    s.asksFor(1, add(4));

    assertThat(s.raft(1).peers()).containsAll(before);
    assertThat(s.raft(1).peers().getLast().match()).isZero();
    s.deliversAll().wipes(3).beatsUntilSilent(1, 3).beats(1);
    assertThat(s.raft(1).peers())
        .filteredOn(peer -> peer.id() == 3)
        .allMatch(peer -> peer.match() == 0);
  }

  @Test
  @DisplayName("L8: a removed and re-added peer is another session")
  void aPeerThatIsAddedAgainIsAnotherSession() {
    Scenario s = ledByNode1(3, 4).asksFor(1, add(4));
    s.deliversAll().beats(1).beats(1).beats(1);
    long session = sessionWith4(s);
    s.asksFor(1, remove(4)).deliversAll().asksFor(1, add(4));

    s.arrives(4, 1, new Message.Replicated(1, session, s.raft(1).last().index(), 0));

    assertThat(sessionWith4(s.beats(1))).isNotEqualTo(session);
  }

  private static long sessionWith4(Scenario s) {
    s.passes(RaftOptions.DEFAULT.heartbeatInterval()).looksAtClock(1);
    return s.inFlight(1, 4).stream()
        .filter(m -> m instanceof Message.Heartbeat)
        .map(m -> ((Message.Heartbeat) m).session())
        .findAny()
        .orElseThrow();
  }

  @Test
  @DisplayName("M11, D14: after a restart the configuration comes from snapshot and log")
  void aRestartFindsTheConfiguration() {
    for (boolean compacts : new boolean[] {false, true}) {
      Scenario s = ledByNode1(3, 4).asksFor(1, add(4)).deliversAll().beats(1);
      if (compacts) {
        s.proposes(1, "a").deliversAll().takesSnapshot(1);
      }
      Membership before = s.raft(1).membership();
      long index = s.raft(1).membershipIndex();

      s.crashes(1).starts(1);

      assertThat(s.raft(1).membership()).isEqualTo(before);
      assertThat(s.raft(1).membershipIndex()).isEqualTo(index);
    }
  }

  private static final long ANOTHER_DISK = 99;

  @Test
  void anotherNodeDoesNotGetTheIdOfAMemberThatResponds() {
    Scenario s = addressed();

    assertThat(rejection(s, add(2, "x:2", ANOTHER_DISK)))
        .isInstanceOfSatisfying(
            Refusal.ChangeInProgress.class,
            why -> assertThat(why.what()).contains("node 2 at h:2", "is responding"));
    assertThat(rejection(s, add(1, "x:1", ANOTHER_DISK)))
        .isInstanceOf(Refusal.ChangeInProgress.class);
    introduces(s, 2, "x:2");

    assertThat(s.raft(1).membership().voters()).containsExactly(1, 2, 3);
    assertThat(s.raft(1).membership().member(2).incarnation()).isNotEqualTo(ANOTHER_DISK);
  }

  @Test
  void anotherNodeGetsTheIdOfASilentMember() {
    Scenario s = addressed().isolates(2);
    for (int i = 0; i < 30; i++) {
      s.beats(1);
    }

    s.asksFor(1, add(2, "x:2", ANOTHER_DISK)).deliversAll().beats(1);

    assertThat(s.raft(1).membership().learners()).contains(2);
    assertThat(s.raft(1).membership().member(2).incarnation()).isEqualTo(ANOTHER_DISK);
    assertThat(s.raft(1).membership().member(2).address()).isEqualTo("x:2");
  }

  @Test
  void aNewDiskAtTheAddressOfASilentMemberIsThatMembers() {
    Scenario s = addressed().beatsUntilSilent(1, 2);

    introduces(s, 2, "h:2");

    assertThat(s.raft(1).membership().voters()).doesNotContain(2);
    assertThat(s.raft(1).membership().member(2).incarnation()).isEqualTo(ANOTHER_DISK);
  }

  @Test
  void addingAMemberAgainDoesNotMoveIt() {
    Scenario s = addressed();

    assertThat(rejection(s, add(2, "x:2", 0)))
        .isInstanceOfSatisfying(
            Refusal.Invalid.class, why -> assertThat(why.why()).contains("readdress"));
    assertThat(rejection(s, add(1, "x:1", 0))).isInstanceOf(Refusal.Invalid.class);
    assertThat(s.raft(1).membership().member(2).address()).isEqualTo("h:2");
  }

  private static void introduces(Scenario s, int id, String address) {
    s.arrives(id, 1, new Message.Introduce(0, ANOTHER_DISK, new TreeMap<>(), false, address));
  }

  /// Three nodes with addresses, led by the first.
  private static Scenario addressed() {
    Scenario s = Scenario.bootstrapped(3).elects(1).beats(1);
    for (int id = 1; id <= 3; id++) {
      s.asksFor(1, new MembershipChange.Readdress(id, "h:" + id)).deliversAll().beats(1);
    }
    s.effects();
    return s;
  }

  private static MembershipChange add(int id, String address, long incarnation) {
    return new MembershipChange.Add(id, new Membership.Member(address, incarnation, false, 0));
  }

  private static Refusal rejection(Scenario s, MembershipChange change) {
    s.effects();
    s.asksFor(1, change);
    return s.effects().stream()
        .filter(Effect.Refuse.class::isInstance)
        .map(effect -> ((Effect.Refuse) effect).refusal())
        .findFirst()
        .orElseThrow();
  }
}

package dengine.engine.identity;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Membership;
import dengine.raft.MembershipChange;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.RoleChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// The gate of node 1 on disk 11, whose log ends at index 50 of term 5, and its peer 3 on disk 33.
final class OlderCopyTest implements PeerGate.Host {

  private static final long STARTED = 1_000_000;
  private static final Message REPORT = new Message.Outdated(0);
  private static final Message VOTE = new Message.Vote(6, true, false);
  private static final Message HEARTBEAT = new Message.Heartbeat(6, 1, 0, 0, 0);
  private static final Message READ = new Message.Forward.AskReadIndex(6, 1, 1);
  private static final Membership THREE =
      Membership.of(1, 2, 3)
          .withDetails(
              Map.of(1, member("one:1", 11), 2, member("two:1", 22), 3, member("three:1", 33)));
  private static final Membership ALONE =
      Membership.of(1).withDetails(Map.of(1, member("one:1", 11)));

  private final List<Message> sent = new ArrayList<>();
  private final List<String> quarantines = new ArrayList<>();
  private final List<String> dropped = new ArrayList<>();
  private final List<Integer> left = new ArrayList<>();
  private long now;
  private PeerGate gate = gate(THREE, at(50), PeerRecord.EMPTY);

  @Test
  void aProcessThatStartsBelowItsMarkCountsForNothingEvenAfterARestartOfThisNode() {
    see(peer(1, 10, 40, true));
    gate = gate(THREE, at(50), PeerRecord.decode(11, gate.record().encode(11)).orElseThrow());

    Credentials older = confirm(peer(2, 39, 0, false));

    assertThat(List.of(VOTE, HEARTBEAT, READ)).noneMatch(message -> gate.admits(3, older, message));
    assertThat(gate.check(3, older, "10.0.0.3")).isNull();
    assertThat(gate.warnings()).singleElement().asString().contains("an older copy");
    assertThat(gate.admits(3, confirm(peer(3, 40, 0, false)), VOTE)).isTrue();
  }

  @Test
  void aMachineThatIsRevertedWithItsMemoryDoesNotVote() {
    see(peer(1, 10, 40, true));

    assertThat(gate.admits(3, peer(1, 10, 30, true), VOTE)).isFalse();
    assertThat(gate.admits(3, peer(1, 10, 40, true), VOTE)).isTrue();
  }

  @Test
  void anOlderCopyAtAnotherAddressIsToldWhy() {
    see(peer(1, 10, 40, true));
    Credentials older = peer(2, 20, 0, false);
    assertThat(gate.check(3, older, "10.0.0.3")).isNull();

    now += seconds(5);

    assertThat(gate.check(3, older, "10.0.0.3")).isEqualTo(Rejection.OLDER_COPY);
  }

  @Test
  void aMarkNeverGoesBeyondWhatIsCommittedHere() {
    see(peer(1, 10, 9000, true));

    assertThat(gate.admits(3, confirm(peer(2, 50, 0, false)), VOTE)).isTrue();
  }

  @Test
  void aReadmittedDiskVotesAndGetsANewMark() {
    see(peer(1, 10, 40, true));
    var readmitted = new DiskProgress(at(20), at(25), 1, false, false, List.of());

    assertThat(gate.admits(3, confirm(peer(2, readmitted)), VOTE)).isTrue();

    see(peer(2, readmitted));
    assertThat(gate.record().marks()).map(Mark::position).containsExactly(at(25));
  }

  @Test
  void aNodeBelowAMembersMarkIgnoresThatMemberAndStops() {
    Credentials witness = see(witness(mark(60, 8, "one:1", 0), true));
    assertThat(List.of(VOTE, HEARTBEAT)).noneMatch(message -> gate.admits(3, witness, message));
    assertThat(gate.admits(2, peer(1, DiskProgress.NONE), new Message.Vote(6, true, true)))
        .isFalse();

    advance(5, false);

    assertThat(quarantines).singleElement().asString().contains("node 3", "60", "50");
  }

  @Test
  void aNodeThatAnotherLeaderAcceptsKeepsRunning() {
    see(witness(mark(60, 8, "one:1", 0), true));

    advance(60, true);

    assertThat(quarantines).isEmpty();
  }

  @Test
  void theMarkOfAProcessThatIsNotAtAMembersAddressStopsNothing() {
    Credentials stray = witness(mark(60, 8, "one:1", 0), true);
    var unused = gate.check(3, stray, "10.0.0.3");
    assertThat(gate.admits(3, stray, REPORT)).isFalse();

    advance(60, false);

    assertThat(gate.isBelowMark()).isFalse();
    assertThat(quarantines).isEmpty();
  }

  @Test
  void theMarkOfAForkedCopyStopsNothing() {
    Credentials copy = see(witness(mark(60, 8, "one:1", 0), true));

    gate.hasForked(3);

    assertThat(gate.admits(3, copy, VOTE)).isTrue();
    advance(60, false);
    assertThat(quarantines).isEmpty();
    assertThat(gate.record().marks()).isEmpty();
  }

  @Test
  void theOnlyVoterStopsOnlyForAMarkOfItsOwnPast() {
    gate = gate(ALONE, at(50), PeerRecord.EMPTY);
    now += seconds(60);
    List.of(
            witness(mark(50, 8, "one:1", 0), true),
            witness(mark(60, 8, "clone:1", 0), true),
            witness(mark(60, 8, "one:1", STARTED + 1), true),
            witness(mark(60, 8, "one:1", 0), false))
        .forEach(harmless -> gate.check(3, harmless, "10.0.0.3"));
    assertThat(quarantines).isEmpty();

    var unused = gate.check(3, witness(mark(60, 8, "one:1", 0), true), "10.0.0.3");

    assertThat(quarantines).singleElement().asString().startsWith(OwnDisk.OLDER_COPY);
  }

  @Test
  void theOnlyVoterStopsAtItsStartWithAClockThatIsBehindAndAPeerWithoutALeader() {
    gate = gate(ALONE, at(50), PeerRecord.EMPTY);

    var unused = gate.check(3, witness(mark(60, 8, "one:1", STARTED + 60_000), false), "10.0.0.3");

    assertThat(quarantines).hasSize(1);
  }

  @Test
  void aLeaderThatIsRevertedWithItsMemoryCommitsNothingAndStops() {
    gate.advanced(at(50), true, true);
    Credentials witness = see(witness(mark(60, 9, "one:1", STARTED + 1), true));

    assertThat(gate.admits(3, witness, new Message.Replicated(5, 1, 51, 0))).isFalse();

    now += seconds(5); // and the witness has died
    gate.advanced(at(50), true, false);
    assertThat(quarantines).hasSize(1);
  }

  @Test
  void aRequestThatRevealsTheLeadersRevertConfirmsNoRead() {
    gate.advanced(at(50), true, true);
    assertThat(gate.admits(3, see(witness(mark(50, 9, "one:1", STARTED), true)), READ)).isTrue();

    Credentials witness = witness(mark(60, 9, "one:1", STARTED + 1), true);

    assertThat(gate.admits(3, witness, READ)).isFalse();
    assertThat(gate.admits(3, witness, READ)).as("the next request").isFalse();
  }

  @Test
  void theMarkOfACloneThatRanAtTheSameTimeDoesNotDisturbAWorkingNode() {
    now += seconds(10);
    gate.advanced(at(50), true, true);

    see(witness(mark(60, 8, "one:1", STARTED + 5000), true));

    assertThat(gate.isBelowMark()).isFalse();
  }

  @Test
  void aStrayThatHasGoneLeavesNoDoubtInAWorkingNode() {
    see(witness(mark(60, 8, "one:1", 0), true));

    now += seconds(5);
    gate.advanced(at(50), true, false);

    assertThat(gate.isBelowMark()).isFalse();
    assertThat(quarantines).isEmpty();
  }

  @Test
  void aRunningMemberKeepsItsFallbackAddressWhileItsMoveIsOnItsWay() {
    Credentials member = see(peer(1, DiskProgress.NONE));
    Membership mistyped =
        THREE.withDetails(
            Map.of(1, member("one:1", 11), 2, member("two:1", 22), 3, member("typo:1", 33)));

    gate.configured(11, 12, mistyped, 10, THREE);

    assertThat(gate.admits(3, member, VOTE)).isTrue();
    assertThat(dropped).isEmpty();
  }

  @Test
  void aReadmissionExcusesLostEntriesOnlyUntilTheNodeHasCaughtUp() {
    gate = gate(THREE, at(50), new PeerRecord(STARTED, true, List.of(), List.of()));
    gate.advanced(at(50), false, true);
    assertThat(gate.record().awaitsLeader()).isTrue();

    gate.advanced(at(50), true, true);

    assertThat(gate.record().awaitsLeader()).isFalse();
  }

  @Test
  void theOldMachineCannotEchoAChallengeFromBeforeItsClaim() {
    var unused = gate.check(3, peer(1, DiskProgress.NONE), "10.0.0.3");
    Message echo = new Challenge(Challenge.of(sent.getLast()).nonce(), true).toMessage();
    var leftBehind = new Credentials(7, true, 33, 3, 8, "old:1");

    unused = gate.check(3, leftBehind, "10.0.0.3");

    assertThat(List.of(echo, VOTE)).noneMatch(message -> gate.admits(3, leftBehind, message));
  }

  @Test
  void theOnlyVoterStopsIfThisVeryProcessHasHadMembersThatItDoesNotKnow() {
    gate = gate(ALONE, at(50), PeerRecord.EMPTY);
    Credentials removed = witness(mark(40, 9, "one:1", STARTED + 1), true);
    var unused = gate.check(3, removed, "10.0.0.3");
    assertThat(quarantines).isEmpty();

    gate.configured(11, 5, ALONE, 5, ALONE);
    unused = gate.check(3, removed, "10.0.0.3");

    assertThat(quarantines).hasSize(1);
  }

  /// It was cut off as the leader, and then appended a configuration that was never committed.
  @Test
  void aRemovedMemberWithALongerLogDoesNotStopTheLastVoter() {
    gate = gate(ALONE, at(5), PeerRecord.EMPTY);
    List<Mark> marks = List.of(mark(6, 9, "one:1", STARTED + 1));
    var progress = new DiskProgress(at(5), at(6), 0, true, false, marks);
    var removed = new Credentials(7, true, 33, 1, 30, "three:1", "three:1", progress);

    var unused = gate.check(3, removed, "10.0.0.3");

    assertThat(quarantines).isEmpty();
  }

  @Test
  void aNewSingleNodeStopsOnlyForAClusterThatWorksOrHasJustLostIt() {
    var leaderless = peer(1, new DiskProgress(at(9), at(9), 0, true, false, List.of()));
    assertThat(stopsANewNode(leaderless, 4)).isTrue();
    assertThat(stopsANewNode(peer(1, DiskProgress.NONE), 4)).isTrue();
    assertThat(stopsANewNode(peer(1, 9, 9, true), 59)).isTrue();

    assertThat(stopsANewNode(leaderless, 5)).isFalse();
    assertThat(stopsANewNode(peer(1, 9, 9, true), 60)).isFalse();
  }

  @Test
  void anotherClusterNeverStopsANodeThatStartedWithDataOrHasPeers() {
    gate(ALONE, at(1), PeerRecord.EMPTY).claimedByOtherCluster(3, peer(1, 9, 9, true));
    gate(THREE, Position.ORIGIN, PeerRecord.EMPTY).claimedByOtherCluster(3, peer(1, 9, 9, true));

    assertThat(quarantines).isEmpty();
  }

  @Test
  void onlyAMachineThatHasMissedItsOwnMoveCostsAFallbackAddress() {
    var progress = new DiskProgress(at(9), at(9), 0, false, false, List.of());
    var moving = new Credentials(7, true, 33, 1, 8, "new:1", "three:1", progress);
    var ahead = new Credentials(7, true, 33, 2, 12, "new:1", "new:1", progress);
    var leftBehind = new Credentials(7, true, 33, 3, 8, "old:1");

    List.of(moving, ahead, leftBehind).forEach(sender -> gate.check(3, sender, "10.0.0.3"));

    assertThat(dropped).containsExactly("old:1");
  }

  @Test
  void aFallbackAddressIsLeftOnlyWhileNothingRespondsThere() {
    for (int second = 0; second < 9; second++, now += seconds(1)) {
      var unused = gate.check(3, peer(1, DiskProgress.NONE), "10.0.0.3");
    }
    assertThat(left).containsExactly(3);

    echo(peer(2, DiskProgress.NONE));
    now += seconds(60);
    var unused = gate.check(3, peer(1, DiskProgress.NONE), "10.0.0.3");

    assertThat(left).containsExactly(3);
  }

  @Test
  void aMemberHasMovedOnlyIfItRespondsWithAnotherAddress() {
    assertThat(gate.mayHaveMoved(3)).isFalse();
    confirm(peer(1, DiskProgress.NONE));
    assertThat(gate.mayHaveMoved(3)).isFalse();

    confirm(new Credentials(7, true, 33, 2, 10, "new:1"));

    assertThat(gate.mayHaveMoved(3)).isTrue();
  }

  /// The move was recorded before the directory was copied, so the old machine knows of it.
  @Test
  void anOlderCopyDoesNotMoveAMemberBack() {
    see(peer(1, 10, 40, true));
    var progress = new DiskProgress(at(20), at(20), 0, false, false, List.of());

    confirm(new Credentials(7, true, 33, 2, 10, "old:1", "three:1", progress));

    assertThat(gate.mayHaveMoved(3)).isFalse();
  }

  @Test
  void aJoinerThatWasADuplicateReplacesTheMemberOnlyAtItsAddress() {
    Credentials joiner = new Credentials(0, false, 34, 5, Credentials.UNLISTED, "four:1");
    var takeOver = new MembershipChange.Add(3, member("four:1", 34));
    var unused = gate.check(3, joiner, "10.0.0.4");
    assertThat(gate.obstacleTo(takeOver)).as("while the member is silent").isNull();
    echo(peer(1, DiskProgress.NONE));
    assertThat(gate.check(3, joiner, "10.0.0.4")).isEqualTo(Rejection.DUPLICATE_ID);

    gate = gate(THREE, at(50), PeerRecord.decode(11, gate.record().encode(11)).orElseThrow());
    unused = gate.check(3, joiner, "10.0.0.4");

    assertThat(gate.obstacleTo(takeOver)).contains("dengine member readdress 3 four:1");
    assertThat(gate.obstacleTo(new MembershipChange.Add(3, member("four:1", 35)))).isNull();
    confirm(joiner);
    assertThat(gate.obstacleTo(takeOver)).isNull();
  }

  @Test
  void credentialsWithMarksMayGainFieldsButNotLoseThem() {
    Credentials stated = witness(mark(60, 8, "one:1", 4), true);
    byte[] bytes = stated.encode();

    assertThat(Credentials.decode(Arrays.copyOf(bytes, bytes.length + 9))).contains(stated);
    assertThat(Credentials.decode(Arrays.copyOf(bytes, bytes.length - 1))).isEmpty();
  }

  private boolean stopsANewNode(Credentials sender, int afterSeconds) {
    quarantines.clear();
    PeerGate fresh = gate(ALONE, Position.ORIGIN, PeerRecord.EMPTY);
    now += seconds(afterSeconds);
    fresh.claimedByOtherCluster(3, sender);
    return !quarantines.isEmpty();
  }

  private PeerGate gate(Membership members, Position last, PeerRecord stored) {
    var own = new Credentials(7, true, 11, 9, Credentials.UNLISTED, "one:1");
    var start = new PeerGate.Start(own, last, stored, STARTED);
    var made = new PeerGate(1, start, Duration.ofSeconds(1), this);
    made.configured(11, 10, members, 10, members);
    return made;
  }

  private static Membership.Member member(String address, long disk) {
    return new Membership.Member(address, disk, false, 0);
  }

  private static Position at(long index) {
    return index == 0 ? Position.ORIGIN : new Position(index, 5);
  }

  private static long seconds(int count) {
    return Duration.ofSeconds(count).toNanos();
  }

  private static Mark mark(long index, long process, String address, long wallMillis) {
    return new Mark(11, 0, at(index), process, Mark.placeOf(address), wallMillis);
  }

  private static Credentials peer(long process, DiskProgress progress) {
    return new Credentials(7, true, 33, process, 10, "three:1", "three:1", progress);
  }

  private static Credentials peer(long process, long start, long durable, boolean isServing) {
    return peer(
        process, new DiskProgress(at(start), at(durable), 0, isServing, isServing, List.of()));
  }

  private static Credentials witness(Mark mark, boolean isServing) {
    return peer(1, new DiskProgress(at(60), at(60), 0, isServing, isServing, List.of(mark)));
  }

  private void advance(int seconds, boolean hasLeader) {
    now += seconds(seconds);
    gate.advanced(Position.ORIGIN, false, hasLeader);
  }

  /// The process responds at the member's address, and sends a report that agrees with this log.
  private Credentials see(Credentials sender) {
    assertThat(gate.admits(3, confirm(sender), REPORT)).isTrue();
    gate.agrees(3, 0, at(50));
    return sender;
  }

  private Credentials confirm(Credentials sender) {
    assertThat(gate.check(3, sender, "10.0.0.3")).isNull();
    echo(sender);
    return sender;
  }

  private void echo(Credentials occupant) {
    Message echo = new Challenge(Challenge.of(sent.getLast()).nonce(), true).toMessage();
    assertThat(gate.admits(3, occupant, echo)).isFalse();
  }

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public RoleChange role() {
    return new RoleChange(5, RoleChange.Kind.FOLLOWER, 0);
  }

  @Override
  public void send(int to, Message message) {
    sent.add(message);
  }

  @Override
  public boolean isReport(Message message) {
    return message.equals(REPORT);
  }

  @Override
  public void report(int to) {}

  @Override
  public void store(long identity) {}

  @Override
  public void leaveFallback(int peer) {
    left.add(peer);
  }

  @Override
  public boolean dropFallback(int peer, String address) {
    return !dropped.contains(address) && dropped.add(address);
  }

  @Override
  public void stop(String reason) {
    throw new AssertionError(reason);
  }

  @Override
  public void quarantine(String reason) {
    quarantines.add(reason);
  }
}

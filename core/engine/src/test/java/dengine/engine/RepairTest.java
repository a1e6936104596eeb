package dengine.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.ReplicaStatus.State;
import dengine.engine.spi.DigestMismatchException;
import dengine.raft.MembershipChange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class RepairTest extends SumsFixture {

  @Test
  void aLeaderWithAWrongStateIsNamedAndRepairedWhileTheClusterIsIdle() {
    startWith(5);
    int wrong = onLeader(Node::id);

    sums.get(wrong).sum = 6;

    untilRepaired(wrong);
    assertThat(sums.get(wrong).sum).isEqualTo(5);
    until(() -> nodes.values().stream().allMatch(node -> node.replicas().divergences() > 0));
    until(() -> disks.get(wrong).quarantine().isEmpty());
    assertThat(disks.get(wrong).snapshots.list()).hasSize(1);
  }

  @Test
  @Tag("slow")
  void aFollowerIsRepairedUnderLoadAndMissesNoWrite() {
    startWith(5);
    int wrong = follower();
    sums.get(wrong).sum = 1_000_000;

    long sum = 5;
    while (nodes.get(wrong).replicas().member(wrong).orElseThrow().repairs() == 0) {
      sum = write("1");
    }

    untilRepaired(wrong);
    untilAllHave(sum);
  }

  @Test
  @Tag("slow")
  void aStateThatCannotBeReadIsReplaced() {
    startWith(5);
    int corrupt = follower();

    sums.get(corrupt).unreadable = true;
    write("1");

    untilRepaired(corrupt);
    untilAllHave(6);
  }

  @Test
  @Tag("slow")
  void anUnreadableStateThatMayNotBeRepairedIsNamedByTheOthers() {
    settings = builder -> builder.options(STEADY).autoRepair(false);
    runAll(1, 1);
    write("5");
    untilAllHave(5);
    int corrupt = follower();

    sums.get(corrupt).reportCorruption();

    assertThat(causeOfStop(corrupt)).hasMessageContaining("bad checksum");
    until(() -> stateOf(corrupt, onLeader(Node::id)) == State.DIVERGED);
  }

  @Test
  @Tag("slow")
  void twoUnreadableStatesAreRepairedByAThirdNodeThatNeedsASnapshotFirst() {
    settings = builder -> builder.options(SHORT_LOG);
    runAll(1, 1);
    write("0");
    int behind = follower();
    nodes.remove(behind).close();
    write("5");
    untilAllHave(5);
    List<Integer> corrupt = List.copyOf(nodes.keySet());
    corrupt.forEach(id -> nodes.get(id).snapshot().join());
    corrupt.forEach(id -> sums.get(id).reportCorruption());
    until(() -> corrupt.stream().allMatch(id -> stateOf(id, id) == State.REPAIRING));

    run(behind, 1, 1);

    corrupt.forEach(this::untilRepaired);
    untilAllHave(5);
  }

  @Test
  @Tag("slow")
  void aLeaderWhoseCopyIsUnconfirmedRepairsAnUnreadableState() {
    settings = builder -> builder.options(SHORT_LOG);
    runAll(1, 1);
    write("0");
    int corrupt = onLeader(Node::id);
    int copy = corrupt % 3 + 1;
    nodes.remove(copy).close();
    write("5");
    nodes.remove(copy % 3 + 1).close();
    nodes.get(corrupt).snapshot().join();
    run(copy, 1, 1);
    untilAllHave(5);

    sums.get(corrupt).reportCorruption();

    until(() -> nodes.get(corrupt).replicas().member(corrupt).orElseThrow().repairs() == 1);
    until(() -> nodes.get(corrupt).notReadyReason().isEmpty());
  }

  @Test
  @Tag("slow")
  void aQuarantinedLeaderHandsOverToASuspectIfThereIsNoSoundVoter() {
    startWith(5);
    int corrupt = onLeader(Node::id);
    int suspect = corrupt % 3 + 1;
    nodes.remove(suspect % 3 + 1).close();
    sums.get(suspect).failsRecount = true;
    assertThat(nodes.get(suspect).snapshot()).failsWithin(LONG);
    until(() -> stateOf(suspect, corrupt) == State.DIVERGED);

    sums.get(corrupt).reportCorruption();

    until(() -> onLeader(Node::id) == suspect);
    assertThat(write("1")).isEqualTo(6);
  }

  @Test
  @Tag("slow")
  void aFailedRecountKeepsNoSnapshotAndStartsARepair() {
    startWith(5);
    int rotten = follower();
    sums.get(rotten).failsRecount = true;

    assertThatThrownBy(() -> nodes.get(rotten).snapshot().join())
        .hasCauseInstanceOf(DigestMismatchException.class);

    untilRepaired(rotten);
  }

  @Test
  @Tag("slow")
  void aRecountThatFailsEverywhereDoesNotKeepLogsFromBeingCompacted() {
    startWith(5);

    sums.values().forEach(machine -> machine.failsRecount = true);

    until(
        () ->
            nodes.values().stream()
                    .filter(
                        node -> node.snapshot().handle((taken, failure) -> taken != null).join())
                    .count()
                == 3);
    assertThat(write("1")).isEqualTo(6);
  }

  @Test
  @Tag("slow")
  void aSuspectLeaderHandsOverEvenIfItCannotLeaveService() {
    startWith(5);
    nodes.remove(follower()).close();
    int rotten = onLeader(Node::id);
    sums.get(rotten).failsRecount = true;

    assertThatThrownBy(() -> nodes.get(rotten).snapshot().join())
        .hasCauseInstanceOf(DigestMismatchException.class);

    until(() -> onLeader(Node::id) != rotten);
    assertThat(stateOf(rotten, rotten)).isEqualTo(State.DIVERGED);
  }

  @Test
  @Tag("slow")
  void theLastHealthyVoterKeepsItsVote() {
    startWith(5);
    int down = follower();
    nodes.remove(down).close();
    int rotten = onLeader(Node::id);
    int healthy = 6 - down - rotten;
    sums.get(rotten).failsRecount = true;
    assertThatThrownBy(() -> nodes.get(rotten).snapshot().join())
        .hasCauseInstanceOf(DigestMismatchException.class);
    until(() -> onLeader(Node::id) == healthy && stateOf(rotten, healthy) == State.DIVERGED);
    write("0");

    MembershipChange change = new MembershipChange.Remove(List.of(down, healthy));

    assertThatThrownBy(() -> onLeader(node -> node.changeMembership(change, LONG)))
        .hasMessageContaining("the new voters [" + rotten + "] have diverged");
  }

  @Test
  @Tag("slow")
  void aQuarantineOutlastsARestartAndTheNodeServesNothingMeanwhile() {
    startWith(5);
    int wrong = follower();
    settings = builder -> builder.autoRepair(false);
    run(wrong, 1, 1);
    untilAllHave(5);
    sums.get(wrong).sum = 6;
    assertThat(causeOfStop(wrong)).hasMessageContainingAll("differs", "repair is off");
    assertThatThrownBy(() -> run(wrong, 1, 1)).hasMessageContaining("out of service");
    until(() -> stateOf(wrong, onLeader(Node::id)) == State.DIVERGED);
    network.cutOff(wrong);
    settings = builder -> builder;

    Node restarted = run(wrong, 1, 1);

    assertThat(restarted.notReadyReason()).contains("repairing its state");
    assertThat(restarted.hasRegainedState()).isFalse();
    assertThatThrownBy(() -> restarted.read(true, () -> 1, LONG)).hasMessageContaining("repairing");
    assertThatThrownBy(restarted::openSnapshot).hasMessageContaining("repairing");
    network.heal();
    untilRepaired(wrong);
    untilAllHave(5);
  }

  @Test
  @Tag("slow")
  void aSecondDivergenceStopsTheNodePermanently() {
    startWith(5);
    int wrong = follower();

    sums.get(wrong).digestOffset = 1;

    assertThat(causeOfStop(wrong)).hasMessageContaining("repaired less than an hour ago");
    assertThatThrownBy(() -> run(wrong, 1, 1)).hasMessageContaining("QUARANTINE");
    assertThat(write("1")).isEqualTo(6);
  }

  @Test
  @Tag("slow")
  void digestsThatAllDifferRaiseAnAlarmAndStopNobody() {
    runAll(1, 1);
    divergeAllAtTheNextWrite();

    write("5");
    long index = onLeader(Node::appliedIndex);

    until(() -> nodes.keySet().stream().allMatch(id -> stateOf(id, id) == State.DISPUTED));
    assertThat(write("1")).isGreaterThan(6);
    assertThat(nodes.values()).allMatch(node -> node.replicas().agreedIndex() < index);
  }

  @Test
  @Tag("medium")
  void nothingIsErasedUnlessTheStatesAgree() {
    startWith(5);
    Node node = nodes.get(follower());
    Duration hang = Duration.ofSeconds(60);
    assertThat(node.services().obstaclesToErasing(node.appliedIndex(), hang).join()).isEmpty();
    divergeAllAtTheNextWrite();
    write("1");
    long index = onLeader(Node::appliedIndex);

    var purge = node.services().obstaclesToErasing(index, hang);
    var files = node.services().erase(index, hang, CompletableFuture::new);

    assertThat(purge.join()).singleElement().asString().contains("a repair may need");
    assertThat(files.join()).singleElement().asString().contains("a repair may need");
  }

  @Test
  @Tag("slow")
  void aDisputeEndsWhenTheOperatorReplacesTheWrongNodes() {
    runAll(1, 1);
    List<Integer> wrong = List.of(2, 3);
    wrong.forEach(id -> sums.get(id).misreads = id);
    write("5");
    until(() -> nodes.keySet().stream().allMatch(id -> stateOf(id, id) == State.DISPUTED));

    nodes.remove(wrong.getFirst()).close();
    disks.remove(wrong.getFirst());
    run(wrong.getFirst(), 1, 1);

    untilRepaired(wrong.getLast());
    untilAllHave(5);
  }

  @Test
  @Tag("slow")
  void aWrongStateAndItsCopyDoNotOutvoteTheRightOne() {
    settings = builder -> builder.options(SHORT_LOG);
    runAll(1, 1);
    int wrong = onLeader(Node::id);
    int copy = wrong % 3 + 1;
    int right = copy % 3 + 1;
    write("0");
    nodes.remove(copy).close();
    write("5");
    untilAllHave(5);
    nodes.remove(right).close();
    sums.get(wrong).sum = 6;
    nodes.get(wrong).snapshot().join();
    run(copy, 1, 1);
    untilAllHave(6);

    run(right, 1, 1);

    until(() -> stateOf(right, right).isAlarming());
    assertThat(stateOf(right, right)).isEqualTo(State.DISPUTED);
    assertThat(sums.get(right).sum).isEqualTo(5);
  }

  @Test
  @Tag("slow")
  void aDirectoryThatWasReplacedByAnOlderCopyIsTakenOutOfService() {
    startWith(5);
    int outdated = follower();
    long index = writeAndGetIndex();
    untilAcknowledged(outdated, index);
    nodes.remove(outdated).close();
    disks.get(outdated).loseAfter(index - 1);

    run(outdated, 1, 1);

    assertThat(causeOfStop(outdated))
        .hasMessageContainingAll("an older copy", "has acknowledged the log");
    assertThat(stateOf(outdated, outdated)).isNotEqualTo(State.REPAIRING);
    assertThatThrownBy(() -> run(outdated, 1, 1)).hasMessageContaining("older copy");
    until(() -> stateOf(outdated, onLeader(Node::id)) == State.DIVERGED);
  }

  @Test
  @Tag("slow")
  void aFollowerThatAcknowledgesBeforeItSyncsGetsLostEntriesAgain() {
    NodeOptions memFirst = STEADY.withPersistence(new Persistence.MemFirst(Duration.ofMillis(50)));
    settings = builder -> builder.options(memFirst);
    runAll(1, 1);
    write("5");
    int outdated = follower();
    long index = writeAndGetIndex();
    untilAcknowledged(outdated, index);
    nodes.remove(outdated).close();
    disks.get(outdated).loseAfter(index - 1);
    long term = onLeader(Node::role).term();

    Node restarted = run(outdated, 1, 1);

    until(() -> restarted.appliedIndex() >= index);
    assertThat(restarted.role().term()).isEqualTo(term);
  }

  /// The leader must stay: only it knows what a follower has acknowledged.
  private static final NodeOptions STEADY =
      QUICK.withRaft(QUICK.raft().withTiming(Duration.ofSeconds(1), Duration.ofMillis(50)));

  private static final NodeOptions SHORT_LOG =
      STEADY.withSnapshots(SnapshotOptions.DEFAULT.withRetention(1, 0, 0));

  private void startWith(long sum) {
    settings = builder -> builder.options(STEADY);
    runAll(1, 1);
    write(Long.toString(sum));
    untilAllHave(sum);
  }

  /// If the digests changed at an index that has been reported already, the earlier reports of two
  /// nodes could outvote the third.
  private void divergeAllAtTheNextWrite() {
    sums.forEach((id, machine) -> machine.misreads = id);
  }

  private long writeAndGetIndex() {
    write("0");
    return onLeader(Node::appliedIndex);
  }

  private void untilAcknowledged(int id, long index) {
    until(
        () ->
            onLeader(Node::status).peers().stream()
                .anyMatch(peer -> peer.id() == id && peer.matchIndex() >= index));
  }

  private State stateOf(int member, int seenBy) {
    return nodes.get(seenBy).replicas().member(member).orElseThrow().state();
  }

  private void untilRepaired(int id) {
    until(
        () ->
            nodes.values().stream()
                .map(node -> node.replicas().member(id).orElseThrow())
                .allMatch(member -> member.repairs() == 1 && member.state() == State.AGREES));
    until(() -> nodes.get(id).notReadyReason().isEmpty());
  }
}

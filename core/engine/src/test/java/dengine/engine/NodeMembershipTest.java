package dengine.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.engine.spi.SnapshotStore;
import dengine.raft.Membership;
import dengine.raft.MembershipChange;
import dengine.raft.Message;
import dengine.raft.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Clusters that are bootstrapped, grow, shrink, compact their logs and catch up by snapshot.
@Timeout(60)
final class NodeMembershipTest extends NodesFixture {

  private static final NodeOptions FORGETFUL =
      QUICK.withSnapshots(
          SnapshotOptions.DEFAULT
              .withPolicy(new SnapshotPolicy.Entries(20))
              .withRetention(2, 5, 1 << 20)
              .withTransfer(0, 64, 4));

  @Test
  void initialMembersAgreeAndStoreTheSameMembership() {
    startThree();
    leader().propose(bytes("x"), LONG);

    until(() -> disks.values().stream().allMatch(disk -> disk.founders().isPresent()));
    Membership initial = disks.get(1).founders().orElseThrow();

    assertThat(disks.values()).allSatisfy(disk -> assertThat(disk.founders()).contains(initial));
    for (int id = 1; id <= 3; id++) {
      assertThat(initial.member(id).incarnation()).isEqualTo(disks.get(id).incarnation());
    }
  }

  @Test
  void oneNodeGrowsToThreeAndShrinksBack() {
    Node first = alone(QUICK);
    first.propose(bytes("a"), LONG);

    join(first, 2, QUICK);
    join(first, 3, QUICK);
    until(() -> voters(first).equals(List.of(1, 2, 3)));
    first.propose(bytes("b"), LONG);
    until(() -> journals.get(3).lines.equals(List.of("a", "b")));
    change(first, new MembershipChange.Remove(List.of(3)));
    change(first, new MembershipChange.Remove(List.of(2)));

    assertThat(first.propose(bytes("c"), LONG)).isNotNull();
    assertThat(voters(first)).containsExactly(1);
  }

  @Test
  void aNodeThatJoinsLateCatchesUpBySnapshot() {
    Node first = alone(FORGETFUL);
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      lines.add("line" + i);
      first.propose(bytes("line" + i), LONG);
    }
    until(() -> first.status().history().firstIndex() > 100);

    join(first, 2, FORGETFUL);
    until(() -> journals.get(2).lines.equals(lines));

    assertThat(journals.get(2).restores.get()).isPositive();
    assertThat(first.snapshotActivity().sent()).isPositive();
    first.propose(bytes("after"), LONG);
    until(() -> journals.get(2).lines.contains("after"));
  }

  @Test
  void aSecondOfferOfAnInstalledSnapshotDoesNotCountAsAFailedTransfer() {
    Node first = alone(FORGETFUL);
    for (int i = 0; i < 200; i++) {
      first.propose(bytes("line" + i), LONG);
    }
    until(() -> first.status().history().firstIndex() > 100);
    // Without the first acknowledgement, the leader offers the snapshot again.
    AtomicLong acknowledgements = new AtomicLong();
    network.lose(
        message ->
            message instanceof Message.Replicated ack
                && ack.sentAt() == Message.NEVER
                && acknowledgements.incrementAndGet() == 1);

    join(first, 2, FORGETFUL);
    until(() -> journals.get(2).lines.size() == 200 && acknowledgements.get() > 1);
    until(() -> first.status().history().transfers().isEmpty());

    assertThat(first.snapshotActivity().transfersFailed()).isZero();
  }

  @Test
  void aRestartContinuesFromTheNewestSnapshot() {
    Node node = alone(FORGETFUL);
    for (int i = 0; i < 100; i++) {
      node.propose(bytes("line" + i), LONG);
    }
    SnapshotStore.Snapshot taken = node.snapshot().join();
    node.propose(bytes("last"), LONG);
    until(() -> node.status().history().firstIndex() > 1);
    node.close();

    Node again = start(1, Membership.of(1), FORGETFUL);
    again.waitReady(LONG);
    again.awaitReadable(LONG);

    assertThat(journals.get(1).restores.get()).isEqualTo(1);
    assertThat(journals.get(1).lines).hasSize(101).endsWith("line99", "last");
    assertThat(again.status().history().snapshot().orElseThrow().position())
        .isEqualTo(taken.point().position());
  }

  @Test
  void theLogOfABusyNodeStaysWithinItsBound() {
    Node node = alone(FORGETFUL);

    for (int i = 0; i < 500; i++) {
      node.propose(bytes("line" + i), LONG);
    }
    until(() -> disks.get(1).snapshots.list().size() <= 2);
    until(() -> keptEntries(node) < 2 * (20 + 5));

    assertThat(node.snapshotActivity().taken()).isGreaterThan(2);
  }

  @Test
  void aRemovedVoterKnowsItAndKeepsRunning() {
    startThree();
    Node leader = leader();
    leader.propose(bytes("x"), LONG);
    int other = leader.id() % 3 + 1;

    change(leader, new MembershipChange.Remove(List.of(other)));
    until(() -> nodes.get(other).status().removed());

    assertThat(nodes.get(other).terminated()).isNotDone();
  }

  @Test
  void aLeaderThatRemovesItselfSeesTheChangeEndAndTheOthersContinue() {
    startThree();
    Node leader = leader();
    leader.propose(bytes("x"), LONG);

    long index = change(leader, new MembershipChange.Remove(List.of(leader.id())));

    until(() -> nodes.values().stream().anyMatch(n -> n != leader && n.isLeading()));
    Node next =
        nodes.values().stream().filter(n -> n != leader && n.isLeading()).findFirst().orElseThrow();
    next.propose(bytes("y"), LONG);
    assertThat(next.membership().index()).isGreaterThanOrEqualTo(index);
    assertThat(voters(next)).hasSize(2).doesNotContain(leader.id());
  }

  @Test
  void aSubscriberSeesTheMembersChange() throws Exception {
    Node first = alone(QUICK);
    List<Configuration> seen = new CopyOnWriteArrayList<>();

    try (AutoCloseable unused = first.watchMembership(seen::add)) {
      join(first, 2, QUICK);
      until(() -> !seen.isEmpty() && seen.getLast().membership().isMember(2));
    }

    assertThat(seen).allMatch(Configuration::committed);
    assertThat(seen).isSortedAccordingTo((a, b) -> Long.compare(a.index(), b.index()));
  }

  @Test
  void aChangeIsRejectedByAFollowerAndIfItWouldRemoveTheLastVoter() {
    startThree();
    Node leader = leader();
    leader.propose(bytes("x"), LONG);
    Node follower = nodes.values().stream().filter(n -> n != leader).findFirst().orElseThrow();

    assertThatThrownBy(
            () -> follower.changeMembership(new MembershipChange.Remove(List.of(1)), LONG))
        .isInstanceOfSatisfying(
            NodeException.Refused.class,
            rejected -> assertThat(rejected.refusal()).isInstanceOf(Refusal.NotLeader.class));
    assertThatThrownBy(
            () -> leader.changeMembership(new MembershipChange.Remove(List.of(1, 2, 3)), LONG))
        .isInstanceOf(NodeException.Refused.class);
  }

  @Test
  void theNewestSnapshotCanBeSaved() throws Exception {
    Node node = alone(QUICK);
    assertThatThrownBy(node::openSnapshot).isInstanceOf(NodeException.Refused.class);
    node.propose(bytes("a"), LONG);
    node.propose(bytes("b"), LONG);
    node.snapshot().join();

    try (SnapshotStore.Reading reading = node.openSnapshot()) {
      assertThat(reading.stream().readAllBytes()).isEqualTo(bytes("a\nb"));
    }
  }

  private Node join(Node leader, int id, NodeOptions options) {
    Node joining = start(id, Membership.NONE, options);
    Membership.Member member = new Membership.Member("", disks.get(id).incarnation(), false, 0);
    change(leader, new MembershipChange.Add(id, member));
    return joining;
  }

  private static long keptEntries(Node node) {
    NodeStatus status = node.status();
    return status.lastIndex() - status.history().firstIndex() + 1;
  }

  private static List<Integer> voters(Node node) {
    return node.membership().membership().voters();
  }

  /// Retries while another change is in progress: a new leader has to find out first whether there
  /// is one.
  private static long change(Node leader, MembershipChange wanted) {
    AtomicLong index = new AtomicLong();
    await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(
            busy ->
                busy instanceof NodeException.Refused rejected
                    && rejected.refusal() instanceof Refusal.ChangeInProgress)
        .untilAsserted(() -> index.set(leader.changeMembership(wanted, LONG)));
    return index.get();
  }
}

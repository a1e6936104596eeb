package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.ClusterMember;
import dengine.api.ClusterMember.Standing;
import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.MembershipChangeRefusedException.Reason;
import dengine.api.NewMember;
import dengine.api.OutcomeUnknownException;
import dengine.fixtures.TestPorts;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import dengine.grpc.peer.PeerSecurity;
import dengine.proto.cluster.ClusterManagementServiceGrpc;
import dengine.proto.cluster.JoinRequest;
import dengine.proto.cluster.JoinResponse;
import dengine.proto.common.NodeRole;
import dengine.proto.common.NodeStatus;
import dengine.raft.ClusterVersion;
import dengine.tls.NodeTls;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A new node joins a cluster in which node 1 leads and node 2 does not.
@Timeout(60)
final class JoinTest {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final PeerSecurity PLAIN = PeerSecurity.of(NodeTls.OFF);
  private static final ClusterVersion NEWEST = new ClusterVersion(2, 2);
  private static final NewMember NODE_9 = new NewMember(9, "127.0.0.1:789", false, 77, 0);

  private FakeNode leader;
  private FakeNode follower;

  @BeforeEach
  void serve() throws Exception {
    leader = new FakeNode(ServiceOptions.DEFAULT);
    follower = new FakeNode(2, ServiceOptions.DEFAULT);
    for (FakeNode node : List.of(leader, follower)) {
      node.admin.put(1, leader.transport.address(), Standing.VOTER, false, 11);
      node.admin.put(2, follower.transport.address(), Standing.VOTER, false, 12);
    }
  }

  @AfterEach
  void stop() {
    leader.close();
    follower.close();
  }

  @Test
  void anyMemberTakesANodeInByAskingTheLeader() {
    JoinClient.Cluster joined = join(follower, NODE_9);

    assertThat(leader.admin.asked).containsExactly("add " + NODE_9);
    assertThat(follower.admin.asked).isEmpty();
    assertThat(joined.clusterId()).isEqualTo(7);
    assertThat(joined.leader()).isEqualTo(1);
    assertThat(joined.members())
        .containsEntry(9, "127.0.0.1:789")
        .containsEntry(1, leader.transport.address());
  }

  @Test
  void aRequestIsForwardedOnceAndNeverGoesRound() {
    // Each takes the other for the leader.
    leader.admin.leader = 2;

    // Repeated, because the first response may arrive after so short a timeout.
    await()
        .untilAsserted(
            () ->
                assertThatThrownBy(
                        () ->
                            JoinClient.join(
                                seeds(follower),
                                PLAIN,
                                7,
                                NODE_9,
                                "",
                                NEWEST,
                                Duration.ofMillis(300)))
                    .isInstanceOf(ClusterUnavailableException.class)
                    .hasMessageContaining("is not the leader"));
    assertThat(leader.admin.asked).isEmpty();
  }

  @Test
  void aSeedThatIsDeadIsPassedOver() throws Exception {
    String dead = TestPorts.address();

    JoinClient.Cluster found =
        JoinClient.find(List.of(dead, follower.transport.address()), PLAIN, "", LONG);
    JoinClient.Cluster joined =
        JoinClient.join(
            List.of(dead, leader.transport.address()),
            PLAIN,
            found.clusterId(),
            NODE_9,
            "",
            NEWEST,
            LONG);

    assertThat(found.clusterId()).isEqualTo(7);
    assertThat(found.members()).hasSize(3);
    assertThat(joined.members()).hasSize(4);
  }

  @Test
  void theLogSaysWhichMembersAreAskedAndHowTheyRespond() throws Exception {
    String dead = TestPorts.address();
    List<String> lines = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger(JoinClient.class.getName());
    Handler listener = listener(lines);
    log.addHandler(listener);
    try {
      await()
          .untilAsserted(
              () -> {
                lines.clear();
                assertThatThrownBy(
                        () -> JoinClient.find(List.of(dead), PLAIN, "", Duration.ofMillis(1900)))
                    .isInstanceOf(ClusterUnavailableException.class)
                    .hasMessageContaining("Connection refused");

                // Several attempts were made, and most of them are not logged.
                assertThat(lines).hasSize(2);
                assertThat(lines.get(0))
                    .isEqualTo("INFO event=looking-for-cluster asked=" + dead + " longest_s=1");
                assertThat(lines.get(1))
                    .startsWith("INFO event=not-joined-yet asked=" + dead + " attempts=1 left_s=")
                    .contains("Connection refused");
              });
    } finally {
      log.removeHandler(listener);
    }
  }

  @Test
  void theTextOfAStatusFitsBetweenTheQuotesOfOneLine() {
    assertThat(JoinClient.text(Status.UNAVAILABLE)).isEqualTo("UNAVAILABLE");
    assertThat(JoinClient.text(Status.UNAVAILABLE.withCause(new IOException())))
        .isEqualTo("UNAVAILABLE");
    assertThat(
            JoinClient.text(
                Status.INTERNAL
                    .withDescription("no \"such\"\r\nevent=forged\u2028x")
                    .withCause(new IOException("gone\n"))))
        .isEqualTo("INTERNAL no 'such' event=forged x (gone )");
  }

  private static Handler listener(List<String> lines) {
    return new Handler() {
      @Override
      public void publish(LogRecord line) {
        lines.add(line.getLevel() + " " + new SimpleFormatter().formatMessage(line));
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }

  @Test
  void aTemporaryRejectionIsRetriedAndTheNodeIsAddedOnce() {
    leader.admin.failure = new OutcomeUnknownException("too late");
    var unused = join(leader, NODE_9);
    leader.admin.failure =
        new MembershipChangeRefusedException(Reason.CHANGE_IN_PROGRESS, "another change");
    var unused2 = join(leader, new NewMember(8, "127.0.0.1:788", true, 78, 0));

    assertThat(leader.admin.asked).hasSize(4);
    assertThat(leader.admin.listMembers().member(8)).map(ClusterMember::readOnly).contains(true);
  }

  @Test
  void aFinalRejectionEndsTheJoinImmediately() {
    leader.admin.failure =
        new MembershipChangeRefusedException(Reason.WOULD_LOSE_QUORUM, "2 of 3 are away");

    assertThatThrownBy(() -> join(leader, NODE_9))
        .isInstanceOf(MembershipChangeRefusedException.class)
        .hasMessage("2 of 3 are away");
    assertThatThrownBy(() -> JoinClient.join(seeds(follower), PLAIN, 8, NODE_9, "", NEWEST, LONG))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("cluster_id = 8, permitted: 7");
  }

  @Test
  void aMemberThatAsksAgainHasMovedOrLostItsDiskOrNeither() {
    var unused = join(leader, NODE_9);

    var unused2 = join(follower, NODE_9);
    var unused3 = join(follower, new NewMember(9, "127.0.0.1:9099", false, 77, 0));
    var unused4 = join(follower, new NewMember(9, "127.0.0.1:789", false, 78, 0));

    assertThat(leader.admin.asked)
        .containsExactly(
            "add " + NODE_9,
            "readdress 9 127.0.0.1:9099",
            "add " + new NewMember(9, "127.0.0.1:789", false, 78, 0));
  }

  @Test
  void theSettingsOfAnOperatorAreKeptWhenTheNodeJoins() {
    leader.admin.add(new NewMember(9, "127.0.0.1:789", false, 0, 2));

    var unused = join(follower, NODE_9);

    assertThat(leader.admin.listMembers().member(9))
        .hasValueSatisfying(
            member -> {
              assertThat(member.replaces()).isEqualTo(2);
              assertThat(member.incarnation()).isEqualTo(77);
            });
  }

  @Test
  void aNodeThatSpeaksTheOriginalsProtocolJoins() {
    var original = ClusterManagementServiceGrpc.newBlockingStub(follower.channel);
    JoinRequest request =
        JoinRequest.newBuilder()
            .setNodeId(5)
            .setNodeRole(NodeRole.NODE_ROLE_LEARNER.getNumber())
            .setAddress("127.0.0.1:785")
            .setStatus(NodeStatus.NODE_STATUS_READ_ONLY)
            .build();

    JoinResponse response = original.joinCluster(request);

    assertThat(response.getSuccess()).isTrue();
    assertThat(response.getLeaderId()).isEqualTo(1);
    assertThat(response.getConfigVersion()).isEqualTo(1);
    assertThat(response.getConfig().getNodes(3).getStatus())
        .isEqualTo(NodeStatus.NODE_STATUS_READ_ONLY);
    assertThatThrownBy(() -> original.joinCluster(request))
        .hasMessageContaining("INVALID_ARGUMENT: node 5 is already a member");
    assertThatThrownBy(() -> original.joinCluster(request.toBuilder().setNodeRole(1).build()))
        .hasMessageContaining("node_role = 1, permitted: 4 (learner)");
  }

  @Test
  void joiningWithoutIncarnationOrSeedsIsRejected() {
    NewMember unknown = new NewMember(9, "127.0.0.1:789", false, 0, 0);

    assertThatThrownBy(() -> join(leader, unknown)).hasMessageContaining("incarnation = 0");
    assertThatThrownBy(() -> JoinClient.find(List.of(), PLAIN, "", LONG))
        .hasMessageContaining("no member");
    assertThatThrownBy(() -> JoinClient.find(List.of("nowhere"), PLAIN, "", LONG))
        .hasMessageContaining("permitted: host:port");
  }

  @Test
  void aNodeThatIsTooOldIsRejectedWithBothVersions() {
    leader.replicas = FakeNode.replicas(new ClusterVersion(2, 3));

    assertThatThrownBy(() -> join(follower, NODE_9))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContainingAll("node 9 is too old", "up to 2.2", "runs version 2.3");
    assertThat(leader.admin.asked).isEmpty();

    leader.replicas = FakeNode.replicas(NEWEST);
    assertThat(join(follower, NODE_9).members()).containsKey(9);
  }

  @Test
  void aRequestWithoutAVersionComesFromAnOldNodeOnlyIfItHasAnIncarnation() {
    var cluster = ClusterManagementServiceGrpc.newBlockingStub(leader.channel);
    JoinRequest ofTool = JoinRequest.newBuilder().setNodeId(5).setAddress("127.0.0.1:785").build();
    JoinRequest ofOldNode = ofTool.toBuilder().setNodeId(6).setIncarnation(66).build();
    JoinRequest malformed = ofOldNode.toBuilder().setNewestClusterVersion("2.0").build();
    assertThat(cluster.joinCluster(ofOldNode).getSuccess()).isTrue();

    leader.replicas = FakeNode.replicas(NEWEST);

    assertThat(cluster.joinCluster(ofTool).getSuccess()).isTrue();
    assertThatThrownBy(() -> cluster.joinCluster(ofOldNode))
        .hasMessageContainingAll("INVALID_ARGUMENT", "up to 1.1", "runs version 2.2");
    assertThatThrownBy(() -> cluster.joinCluster(malformed))
        .hasMessageContaining("INVALID_ARGUMENT: newest_cluster_version = 2.0");
  }

  @Test
  void unknownAddressesAreEmpty() {
    leader.admin.put(4, "", Standing.VOTER, false, 0);

    assertThat(JoinClient.find(seeds(leader), PLAIN, "", LONG).members())
        .isEqualTo(
            Map.of(
                1,
                leader.transport.address(),
                2,
                follower.transport.address(),
                3,
                "127.0.0.1:783",
                4,
                ""));
  }

  private static JoinClient.Cluster join(FakeNode at, NewMember node) {
    return JoinClient.join(seeds(at), PLAIN, 7, node, "", NEWEST, LONG);
  }

  private static List<String> seeds(FakeNode... nodes) {
    return List.of(nodes).stream().map(node -> node.transport.address()).toList();
  }
}

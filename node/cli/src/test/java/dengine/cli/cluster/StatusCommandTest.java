package dengine.cli.cluster;

import static dengine.cli.context.NodeReport.Standing.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterUnavailableException;
import dengine.api.Member;
import dengine.cli.Shell;
import dengine.cli.context.NodeReport;
import dengine.grpc.admin.BackupSummary;
import dengine.grpc.admin.PeerLag;
import dengine.proto.v1.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class StatusCommandTest {

  private final Shell shell = new Shell();

  @BeforeEach
  void threeNodesOneOfThemSilent() {
    shell.store.members.add(new Member(1, "h:1", Member.Role.FOLLOWER));
    shell.store.members.add(new Member(2, "h:2", Member.Role.LEADER));
    shell.store.members.add(new Member(3, "h:3", Member.Role.FOLLOWER));
    shell.reports.add(
        new NodeReport.Reachable(
            "h:1",
            1,
            0xbeef,
            "follower",
            7,
            2,
            120,
            118,
            118,
            MEMBER,
            List.of(),
            Optional.empty()));
    shell.reports.add(
        new NodeReport.Reachable(
            "h:2",
            2,
            0xbeef,
            "leader",
            7,
            2,
            120,
            120,
            119,
            MEMBER,
            List.of(
                new NodeReport.Peer(1, OptionalLong.of(0), 12),
                new NodeReport.Peer(3, OptionalLong.of(20), 950)),
            Optional.empty()));
    shell.reports.add(new NodeReport.Unreachable("h:3", "down"));
  }

  @Test
  void everyNodeIsShownAndTheSilentOneAsSuch() {
    assertThat(shell.run("status", "-e", "h:1")).isZero();

    assertThat(shell.endpoints).containsExactly("h:1", "h:2", "h:3");
    assertThat(shell.out)
        .isEqualTo(
            """
            NODE  ADDRESS  ROLE                TERM  LAST  COMMIT  APPLIED  LAG  HEARD       FULL  \
            RELEASE  STATE
            1     h:1      follower            7     120   118     118      0    12 ms ago   ?     \
            ?        not compared
            2     h:2      leader              7     120   120     119      0    -           ?     \
            ?        not compared
            3     h:3      unreachable (down)  -     -     -       -        20   950 ms ago  -     \
            ?        not compared
            """);
  }

  @Test
  void theTimeoutOptionReplacesTheDefaultWaitForEachNode() {
    shell.run("status");
    assertThat(shell.timeout).hasSeconds(2);

    shell.run("status", "--timeout", "30s");
    assertThat(shell.timeout).hasSeconds(30);
  }

  @Test
  void jsonHasTheSame() {
    shell.run("status", "-o", "json");

    assertThat(shell.out)
        .startsWith("{\"leader\":2,\"term\":7,\"nodes\":[{\"address\":\"h:1\",\"id\":1,")
        .contains("\"cluster_id\":\"beef\"")
        .contains(
            "{\"address\":\"h:3\",\"id\":3,\"reachable\":false,\"reason\":\"down\","
                + "\"lag\":20,\"last_contact_ms\":950,");

    shell.run("status", "-o", "value");
    assertThat(shell.out).isEqualTo("h:2\n");
  }

  @Test
  void aClusterWithoutALeaderIsExitCodeFiveAndIsStillShown() {
    shell.store.failure = new ClusterUnavailableException("no node answered");
    shell.reports.remove(1);
    shell.reports.set(0, follower(List.of(), Optional.empty()));

    assertThat(shell.run("status", "-e", "h:1,h:3", "-t", "1ms")).isEqualTo(5);

    assertThat(shell.endpoints).containsExactly("h:1", "h:3");
    assertThat(shell.out).contains("follower").contains("unreachable (down)");
    assertThat(shell.err)
        .isEqualTo(
            "dengine: no leader among the nodes at h:1,h:3 (--endpoints): 1 of 2 responding;"
                + " a leader needs a majority of the voters\n");
  }

  @Test
  void aLeaderThatOnlyTheFollowersReachIsNamedWithTheReason() {
    shell.reports.set(1, new NodeReport.Unreachable("h:2", "wrong certificate", "replace it"));
    String message =
        "node 1 reports that node 2 is the leader, but this client cannot reach it at h:2"
            + " (wrong certificate): replace it";

    assertThat(shell.run("status", "-t", "1ms")).isEqualTo(5);
    assertThat(shell.err).isEqualTo("dengine: " + message + "\n");

    assertThat(shell.run("top", "--count", "1")).isEqualTo(5);
    assertThat(shell.out).contains(message).doesNotContain("no leader");
  }

  @Test
  void aLeaderWhoseAddressIsUnknownIsNamedToo() {
    shell.store.members.clear();
    shell.reports.remove(1);

    assertThat(shell.run("status", "-t", "1ms")).isEqualTo(5);

    assertThat(shell.err)
        .contains("node 2 is the leader, but this client does not know its address");
  }

  @Test
  void theLeaderOfAnEarlierTermIsNotNamed() {
    shell.reports.set(1, new NodeReport.Unreachable("h:2", "down"));
    shell.reports.set(
        2,
        new NodeReport.Reachable(
            "h:3", 3, 0xbeef, "candidate", 8, 0, 9, 9, 9, MEMBER, List.of(), Optional.empty()));

    assertThat(shell.run("status", "-t", "1ms")).isEqualTo(5);

    assertThat(shell.err).contains("no leader among the nodes");
  }

  @Test
  void aNodeWithoutAClusterSaysWhatItWaitsFor() {
    shell.store.members.clear();
    shell.reports.clear();
    shell.reports.add(node(1, NodeReport.Standing.FOUNDING));
    shell.reports.add(new NodeReport.Unreachable("h:2", "down"));
    assertThat(shell.run("status", "-e", "h:1,h:2", "-t", "1ms")).isEqualTo(5);
    assertThat(shell.out).contains("1     h:1      waits for all members ");
    assertThat(shell.err)
        .contains("1 of 2 responding; the cluster starts when all its members are running");

    shell.reports.clear();
    shell.reports.add(node(3, NodeReport.Standing.REMOVED));
    assertThat(shell.run("status", "-e", "h:3", "-t", "1ms")).isEqualTo(5);
    assertThat(shell.out).contains("3     h:3      removed from the cluster ");
    assertThat(shell.err)
        .contains("none of them is still a member: connect to a current member of the cluster");
    shell.run("status", "-e", "h:3", "-t", "1ms", "-o", "json");
    assertThat(shell.out).contains("\"role\":\"learner\",\"standing\":\"removed\"");

    shell.reports.clear();
    shell.reports.add(node(4, NodeReport.Standing.JOINING));
    assertThat(shell.run("status", "-e", "h:4", "-t", "1ms")).isEqualTo(5);
    assertThat(shell.out).contains("4     h:4      waits to be added ");
    assertThat(shell.err).contains("none of them belongs to a cluster yet");
  }

  @Test
  void aNodeThatWaitsForAnotherClusterDoesNotExplainWhyThisOneHasNoLeader() {
    shell.store.failure = new ClusterUnavailableException("no node answered");
    shell.reports.remove(1);
    shell.reports.set(0, follower(List.of(), Optional.empty()));
    shell.reports.add(node(4, NodeReport.Standing.FOUNDING));

    assertThat(shell.run("status", "-e", "h:1,h:3,h:4", "-t", "1ms")).isEqualTo(5);

    assertThat(shell.out).contains("4     h:4      waits for all members ");
    assertThat(shell.err).contains("2 of 3 responding; a leader needs a majority of the voters");
  }

  @Test
  void aNodeThatIsNotAPeerOfTheLeaderHasNoLag() {
    shell.reports.add(node(9, NodeReport.Standing.REMOVED));

    shell.run("status");

    assertThat(shell.out)
        .containsPattern("9 +h:9 +removed from the cluster +1 +9 +9 +9 +\\? +\\? +\\? ");
  }

  @Test
  void aLagThatTheLeaderDoesNotKnowIsNotShown() {
    var unconfirmed = StatusResponse.Peer.newBuilder().setId(3).setLag(120).build();
    var peers = List.of(new NodeReport.Peer(3, PeerLag.of(unconfirmed), 950));
    shell.reports.set(
        1,
        new NodeReport.Reachable(
            "h:2", 2, 0xbeef, "leader", 7, 2, 120, 120, 119, MEMBER, peers, Optional.empty()));

    shell.run("status");
    assertThat(shell.out).containsPattern("\\(down\\)( +-){4} +\\? +950 ms ago");

    shell.run("status", "-o", "json");
    assertThat(shell.out).contains("\"reason\":\"down\",\"last_contact_ms\":950,");
  }

  @Test
  void aSilentMemberIsReportedUnlessAnotherOneTakesBackups() {
    shell.run("status");
    assertThat(shell.err)
        .contains("node 3 does not respond, and no other member takes scheduled backups");

    var hourly =
        new BackupSummary(
            Duration.ofHours(1),
            Optional.of("a.snap"),
            Duration.ZERO,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    shell.reports.set(0, follower(List.of(), Optional.of(hourly)));
    shell.run("status");
    assertThat(shell.err).isEmpty();

    shell.reports.set(0, follower(List.of(), Optional.empty()));
    shell.reports.set(2, node(3, MEMBER));
    shell.run("status");
    assertThat(shell.err).isEmpty();
  }

  @Test
  void aNodeThatTheLeaderRejectsLacksTheWholeLog() {
    shell.reports.set(0, rejected("node 2 rejects this node, because it was replaced"));

    shell.run("status");
    assertThat(shell.out).containsPattern("1 +h:1 +follower +1 +9 +9 +9 +120 ");

    shell.run("status", "-o", "json");
    assertThat(shell.out).containsPattern("\"lag\": ?120\\b");
  }

  @Test
  void aRejectionByAFollowerDoesNotChangeTheLag() {
    shell.reports.set(0, rejected("node 3 rejects this node, because it was replaced"));

    shell.run("status");

    assertThat(shell.out).containsPattern("1 +h:1 +follower +1 +9 +9 +9 +0 ");
  }

  private static NodeReport rejected(String warning) {
    return follower(List.of(warning), Optional.empty());
  }

  private static NodeReport follower(List<String> warnings, Optional<BackupSummary> backup) {
    var details =
        new NodeReport.Details(
            1,
            Optional.empty(),
            0,
            0,
            0,
            0,
            0,
            false,
            warnings,
            Optional.empty(),
            "",
            List.of(),
            backup,
            List.of(),
            List.of());
    return new NodeReport.Reachable(
        "h:1", 1, 0xbeef, "follower", 1, 0, 9, 9, 9, MEMBER, List.of(), Optional.of(details));
  }

  private static NodeReport node(int id, NodeReport.Standing standing) {
    return new NodeReport.Reachable(
        "h:" + id, id, 0xbeef, "learner", 1, 0, 9, 9, 9, standing, List.of(), Optional.empty());
  }

  @Test
  void ofTwoNodesThatClaimToLeadTheOneWithTheHigherTermDoes() {
    shell.reports.add(
        new NodeReport.Reachable(
            "h:4", 4, 0xbeef, "leader", 6, 4, 99, 90, 90, MEMBER, List.of(), Optional.empty()));

    shell.run("status", "-o", "value");

    assertThat(shell.out).isEqualTo("h:2\n");
  }
}

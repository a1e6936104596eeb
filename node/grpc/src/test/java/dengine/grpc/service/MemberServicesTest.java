package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.ClusterMember.Standing;
import dengine.api.InvalidRequestException;
import dengine.api.NewMember;
import dengine.api.PermissionDeniedException;
import dengine.api.WatchOptions;
import dengine.client.GrpcClient;
import dengine.fixtures.fake.FakeAdmin;
import dengine.fixtures.fake.FakeLifecycle;
import dengine.grpc.admin.JoinClient;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.MachineKind;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.raft.ClusterVersion;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The port of a member that runs an application's state machine, and so has no keys or users.
@Timeout(60)
final class MemberServicesTest {

  /// Longer than the timeout of the tests, so a call that is retried until its deadline fails them.
  private static final Duration LONG = Duration.ofMinutes(5);

  private static final MachineKind BANK = new MachineKind("Bank", 0x1234);
  private static final PeerSecurity PLAIN = PeerSecurity.of(NodeTls.OFF);
  private static final NewMember NODE_9 = new NewMember(9, "127.0.0.1:789", false, 77, 0);

  private final FakeAdmin admin = new FakeAdmin();
  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  @Test
  void aNodeWithTheSameStateMachineJoins() throws IOException {
    List<String> seeds = List.of(serve(BANK, NodeTls.OFF));

    assertThat(JoinClient.find(seeds, PLAIN, "Bank", LONG).clusterId()).isEqualTo(7);
    assertThat(join(seeds, "Bank").members()).containsKey(9);
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {
        "Bank, Shop, runs the state machine 'Shop', but the cluster runs the state machine 'Bank'",
        "Bank, \"\", runs the key-value store, but the cluster runs the state machine 'Bank'",
        "\"\", Bank, runs the state machine 'Bank', but the cluster runs the key-value store"
      })
  void aNodeWithAnotherStateMachineIsRejected(
      String ofCluster, String ofNode, String nodeRuns, String clusterRuns) throws IOException {
    List<String> seeds =
        List.of(serve(ofCluster.isEmpty() ? MachineKind.STORE : BANK, NodeTls.OFF));

    assertRejected(() -> JoinClient.find(seeds, PLAIN, ofNode, LONG), nodeRuns, clusterRuns);
    assertRejected(() -> join(seeds, ofNode), nodeRuns, clusterRuns);
    assertThat(admin.asked).isEmpty();
  }

  @Test
  void callsAboutKeysAndUsersFailWithoutRetries() throws IOException {
    GrpcClient client = connect(GrpcClient.builder(serve(BANK, NodeTls.OFF)));
    String why = "the cluster runs the state machine 'Bank', which has no keys and no users";

    assertRejected(() -> client.put("k", "v"), why);
    assertRejected(() -> client.get("k"), why);
    assertRejected(() -> client.watch(Bytes.of("k"), WatchOptions.DEFAULT), why);
    assertRejected(() -> client.admin().auth().users(), why);
    assertThat(client.admin().members()).isNotEmpty();
  }

  @Test
  void withTlsOnlyANodesCertificateMayAdminister(@TempDir Path directory) throws IOException {
    CertificateAuthority authority = CertificateAuthority.create("test", Duration.ofDays(365));
    authority.own().write(directory.resolve("ca.crt"), directory.resolve("ca.key"));
    authority
        .node("n1", List.of("127.0.0.1"), NodeTls.PEER_NAME, Duration.ofDays(365))
        .write(directory.resolve("n1.crt"), directory.resolve("n1.key"));
    authority
        .client("ada", Duration.ofDays(365))
        .write(directory.resolve("ada.crt"), directory.resolve("ada.key"));
    TlsFiles anonymous = TlsFiles.trusting(directory.resolve("ca.crt"));
    TlsFiles ada =
        anonymous.withIdentity(directory.resolve("ada.crt"), directory.resolve("ada.key"));
    TlsFiles node =
        anonymous.withIdentity(directory.resolve("n1.crt"), directory.resolve("n1.key"));
    String address = serve(BANK, NodeTls.required(node).withoutClientCertificates());

    for (TlsFiles files : List.of(anonymous, ada)) {
      GrpcClient client = connect(GrpcClient.builder(address).tls(files));
      assertThat(client.admin().members()).isNotEmpty();
      assertThatThrownBy(() -> client.admin().demote(3))
          .isInstanceOf(PermissionDeniedException.class)
          .hasMessageContaining("requires a node's certificate");
      assertThatThrownBy(() -> client.admin().createSnapshot())
          .isInstanceOf(PermissionDeniedException.class);
    }
    assertThat(admin.asked).isEmpty();

    connect(GrpcClient.builder(address).tls(node)).admin().demote(3);
    assertThat(admin.asked).containsExactly("demote 3");
  }

  /// Starts the services of a leader, and returns their address.
  private String serve(MachineKind machine, NodeTls tls) throws IOException {
    GrpcTransport transport =
        GrpcTransport.listen(
            TransportOptions.of("127.0.0.1:0", 7, 1).withMachine(machine), PeerSecurity.of(tls));
    opened.add(transport);
    admin.put(1, transport.address(), Standing.VOTER, false, 11);
    var member =
        new MemberServices.Member(
            admin,
            new FakeLifecycle(1),
            FakeNode::status,
            () -> FakeNode.replicas(ClusterVersion.OLDEST),
            null,
            () -> 0);
    opened.add(MemberServices.on(transport, member, ServiceOptions.DEFAULT));
    return transport.address();
  }

  private GrpcClient connect(GrpcClient.Builder builder) {
    GrpcClient client = builder.deadline(LONG).connect();
    opened.add(client);
    return client;
  }

  private static JoinClient.Cluster join(List<String> seeds, String machine) {
    return JoinClient.join(seeds, PLAIN, 7, NODE_9, machine, ClusterVersion.OLDEST, LONG);
  }

  private static void assertRejected(ThrowingCallable call, String... why) {
    assertThatThrownBy(call)
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContainingAll(why);
  }
}

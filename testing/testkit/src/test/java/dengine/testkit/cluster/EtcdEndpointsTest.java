package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dengine.proto.etcd.AuthEnableRequest;
import dengine.proto.etcd.AuthGrpc;
import dengine.proto.etcd.AuthUserAddRequest;
import dengine.proto.etcd.AuthUserGrantRoleRequest;
import dengine.proto.etcd.AuthUserListRequest;
import dengine.proto.etcd.AuthenticateRequest;
import dengine.proto.etcd.ClusterGrpc;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrantRequest;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseKeepAliveRequest;
import dengine.proto.etcd.Member;
import dengine.proto.etcd.MemberAddRequest;
import dengine.proto.etcd.MemberListRequest;
import dengine.proto.etcd.MemberRemoveRequest;
import dengine.proto.etcd.PutRequest;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.WatchCreateRequest;
import dengine.proto.etcd.WatchGrpc;
import dengine.proto.etcd.WatchRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that etcd clients can use any node, whichever is the leader.
@Timeout(120)
final class EtcdEndpointsTest {

  private static final String PASSWORD = "a long one";

  @TempDir Path directory;
  private Cluster cluster;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final Set<Long> givenIds = new HashSet<>();

  @BeforeEach
  void start() {
    cluster = Cluster.of(3).withPorts().start(directory);
    var unused = cluster.awaitLeader();
    for (URI endpoint : cluster.etcdEndpoints()) {
      channels.add(
          NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
              .usePlaintext()
              .build());
    }
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void everyNodeTakesWritesAndReadsThemAtOnce() {
    for (int i = 0; i < channels.size(); i++) {
      ByteString value = bytes("v" + i);
      var unused =
          KVGrpc.newBlockingStub(channels.get(i))
              .put(PutRequest.newBuilder().setKey(bytes("k")).setValue(value).build());
      for (ManagedChannel channel : channels) {
        assertThat(
                KVGrpc.newBlockingStub(channel)
                    .range(RangeRequest.newBuilder().setKey(bytes("k")).build())
                    .getKvs(0)
                    .getValue())
            .isEqualTo(value);
      }
    }
  }

  @Test
  void theFirstLeaseNeedsOnlyAQuorum() {
    int leader = cluster.awaitLeader();
    cluster.stop(leader % 3 + 1);

    var leases = LeaseGrpc.newBlockingStub(channels.get(leader - 1));

    assertThat(leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(9).build()).getID())
        .isNotZero();
  }

  @Test
  @Tag("slow")
  void everyNodeTakesChangesOfUsersAndMembers() {
    for (int i = 0; i < channels.size(); i++) {
      addAndRemoveAMember(ClusterGrpc.newBlockingStub(channels.get(i)));
      var unused =
          AuthGrpc.newBlockingStub(channels.get(i))
              .userAdd(
                  AuthUserAddRequest.newBuilder()
                      .setName(i == 0 ? "root" : "u" + i)
                      .setPassword(PASSWORD)
                      .build());
    }
    for (ManagedChannel channel : channels) {
      assertThat(
              AuthGrpc.newBlockingStub(channel)
                  .userList(AuthUserListRequest.getDefaultInstance())
                  .getUsersList())
          .containsExactlyInAnyOrder("root", "u1", "u2");
    }
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channels.get(1));
    var unused =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var unused2 = auth.authEnable(AuthEnableRequest.getDefaultInstance());

    // The node that is asked passes on who asked.
    for (ManagedChannel channel : channels) {
      Metadata token = new Metadata();
      token.put(
          Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
          AuthGrpc.newBlockingStub(channel)
              .authenticate(
                  AuthenticateRequest.newBuilder().setName("root").setPassword(PASSWORD).build())
              .getToken());
      addAndRemoveAMember(
          ClusterGrpc.newBlockingStub(channel)
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(token)));
    }
  }

  private void addAndRemoveAMember(ClusterGrpc.ClusterBlockingStub members) {
    Member member =
        members
            .memberAdd(
                MemberAddRequest.newBuilder()
                    .setIsLearner(true)
                    .addPeerURLs(
                        "http://_store.invalid:9") // never dialled: the network is in memory
                    .build())
            .getMember();
    long added = member.getID();
    assertThat(givenIds.add(added)).as("id %s is new", added).isTrue();
    assertThat(member.getName()).as("of a member that has not started").isEmpty();
    assertThat(member.getClientURLsList()).isEmpty();
    assertThat(members.memberList(MemberListRequest.getDefaultInstance()).getMembersList())
        .map(Member::getName)
        .containsExactly("node-1", "node-2", "node-3", "");
    assertThat(
            members
                .memberRemove(MemberRemoveRequest.newBuilder().setID(added).build())
                .getMembersList())
        .hasSize(3);
  }

  @Test
  @Tag("slow")
  void aRenewalThatIsLostWithTheLeaderIsSentToTheNextOne() throws Exception {
    int leader = cluster.awaitLeader();
    ManagedChannel follower = channels.get(leader % 3);
    long lease =
        LeaseGrpc.newBlockingStub(follower)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
            .getID();
    var renewals = LeaseGrpc.newBlockingV2Stub(follower).leaseKeepAlive();

    cluster.isolate(leader);
    var unused = renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());

    assertThat(renewals.read(20, TimeUnit.SECONDS).getTTL()).isEqualTo(600);
  }

  @Test
  @Tag("slow")
  void aRemovedMemberSendsItsClientsAway() throws Exception {
    int leader = cluster.awaitLeader();
    int follower = leader % 3 + 1;
    var watch = WatchGrpc.newBlockingV2Stub(channels.get(follower - 1)).watch();
    var create = WatchCreateRequest.newBuilder().setKey(bytes("k"));
    var unused = watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
    assertThat(watch.read().getCreated()).isTrue();

    var unused2 =
        ClusterGrpc.newBlockingStub(channels.get(leader - 1))
            .memberRemove(MemberRemoveRequest.newBuilder().setID(follower).build());

    assertThatThrownBy(() -> watch.read(20, TimeUnit.SECONDS))
        .hasMessageContainingAll("UNAVAILABLE", "removed");
    var put = PutRequest.newBuilder().setKey(bytes("k")).build();
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(channels.get(follower - 1)).put(put))
        .hasMessageContainingAll("UNAVAILABLE", "REFUSED_STREAM");
  }

  @Test
  @Tag("slow")
  void aWatchThatRequiresALeaderEndsAtANodeThatIsCutOff() throws Exception {
    Metadata required = new Metadata();
    required.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    int node = cluster.awaitLeader();
    var watches =
        WatchGrpc.newBlockingV2Stub(channels.get(node - 1))
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(required));
    var watch = watches.watch();
    var unused =
        watch.write(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("k")))
                .build());
    assertThat(watch.read().getCreated()).isTrue();

    cluster.isolate(node);

    assertThatThrownBy(() -> watch.read(20, TimeUnit.SECONDS))
        .hasMessage("UNAVAILABLE: etcdserver: no leader");
    assertThatThrownBy(() -> watches.watch().read())
        .hasMessage("UNAVAILABLE: etcdserver: no leader");
  }
}

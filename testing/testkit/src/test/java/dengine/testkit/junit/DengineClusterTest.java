package dengine.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dengine.api.Client;
import dengine.client.GrpcClient;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrantRequest;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.RangeRequest;
import dengine.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Uses [DengineCluster] as an application's tests would.
@DengineCluster
@Timeout(60)
class DengineClusterTest {

  @Test
  void whatWasWrittenSurvivesTheLeader(Client client, Cluster cluster) {
    client.put("k", "v");
    int leader = cluster.awaitLeader();
    cluster.crash(leader);
    assertThat(client.get("k").orElseThrow().text()).isEqualTo("v");
    cluster.start(leader);
  }

  @Test
  void nodeThatIsCutOffIsReplaced(GrpcClient client, Cluster cluster) {
    int leader = cluster.awaitLeader();
    cluster.isolate(leader);
    try {
      Cluster.await("the old one to resign", () -> !cluster.engine(leader).isLeader());
      Cluster.await(
          "another leader", () -> cluster.leader().filter(now -> now != leader).isPresent());
      client.withDeadline(Duration.ofSeconds(20)).put("k", "w");
    } finally {
      cluster.network().heal();
    }
  }

  @Test
  void keysExpireWhenTheClocksAreThere(Client client, Cluster cluster) {
    client.put("session", "mine", Duration.ofHours(1));
    cluster.advance(Duration.ofMinutes(59));
    assertThat(client.withDeadline(Duration.ofSeconds(20)).get("session")).isPresent();
    cluster.advance(Duration.ofMinutes(2));
    Cluster.await(
        "the key to expire",
        () -> client.withDeadline(Duration.ofSeconds(20)).get("session").isEmpty());
  }

  @Test
  @DengineCluster(nodes = 1)
  void aMethodMayHaveItsOwn(Cluster cluster) {
    assertThat(cluster.nodes()).hasSize(1);
  }

  @DengineCluster(nodes = 1)
  abstract static class Base {}

  @Nested
  class Inheriting extends Base {
    @Test
    void classesBelowGetOneToo(Cluster cluster) {
      assertThat(cluster.nodes()).hasSize(1);
    }
  }

  @Nested
  class WithinTheClass {
    @Test
    void itIsTheSame(Cluster cluster) {
      assertThat(cluster.nodes()).hasSize(3);
    }
  }

  @Test
  @DengineCluster(etcd = true)
  void everyNodeStandsInForAnEtcdFromTheFirstCall(URI[] endpoints, URI one, Client client) {
    long first = client.put("k", "first");
    client.put("k", "second");
    RangeRequest past =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setRevision(first).build();

    assertThat(endpoints).hasSize(3).contains(one);
    for (URI endpoint : endpoints) {
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(endpoint.getAuthority()).usePlaintext().build();
      try {
        assertThat(KVGrpc.newBlockingStub(channel).range(past).getKvs(0).getValue().toStringUtf8())
            .isEqualTo("first");
        LeaseGrantRequest lease = LeaseGrantRequest.newBuilder().setTTL(60).build();
        assertThat(LeaseGrpc.newBlockingStub(channel).leaseGrant(lease).getTTL()).isEqualTo(60);
      } finally {
        channel.shutdownNow();
      }
    }
  }
}

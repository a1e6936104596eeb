package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.ClusterMember.Standing;
import dengine.api.ClusterUnavailableException;
import dengine.client.GrpcClient;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A client with addresses of two clusters: changes that are meant for the cluster that responded
/// first never reach the other one.
@Timeout(60)
final class AdminStrangersTest {

  private FakeNode ours;
  private FakeNode stranger;
  private GrpcClient client;

  @BeforeEach
  void serve() throws Exception {
    ours = new FakeNode(ServiceOptions.DEFAULT);
    stranger = new FakeNode(8, 2, ServiceOptions.DEFAULT);
    stranger.admin.leader = 2; // as it says of itself
    client =
        GrpcClient.builder(ours.transport.address()).deadline(Duration.ofSeconds(30)).connect();
    assertThat(client.admin().listMembers().members()).isNotEmpty();
    // Our server names the stranger's address: it moved there, or was reused.
    ours.admin.put(2, stranger.transport.address(), Standing.VOTER, false, 0);
    ours.admin.leader = 2;
  }

  @AfterEach
  void stop() {
    client.close();
    ours.close();
    stranger.close();
  }

  @Test
  void aServerOfAnotherClusterIsNotAsked() {
    assertThat(client.admin().demote(3)).isEqualTo(1);

    assertThat(ours.admin.asked).containsExactly("demote 3");
    assertThat(stranger.admin.asked).isEmpty();
  }

  @Test
  void ifOnlyAnotherClusterRespondsTheErrorSaysSo() {
    ours.close();

    assertThatThrownBy(() -> client.admin().withDeadline(Duration.ofMillis(500)).demote(3))
        .isInstanceOf(ClusterUnavailableException.class);
    assertThat(stranger.admin.asked).isEmpty();
  }
}

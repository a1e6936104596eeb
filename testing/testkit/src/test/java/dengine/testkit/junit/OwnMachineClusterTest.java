package dengine.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.ReadPolicy;
import dengine.embedded.Replica;
import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import dengine.testkit.cluster.Cluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;

/// An application tests its own state machine.
@Timeout(60)
class OwnMachineClusterTest {

  static class Journal implements SimpleStateMachine<String, Integer> {
    String text = "";

    String text() {
      return text;
    }

    @Override
    public Codec<String> codec() {
      return Codec.string();
    }

    @Override
    public Integer apply(String command) {
      text += command;
      return text.length();
    }

    @Override
    public void save(OutputStream out) throws IOException {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void load(InputStream in) throws IOException {
      text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  static final class Diary extends Journal {}

  @Test
  @DengineCluster(machine = Journal.class)
  void commandsSurviveACrashOfTheLeader(Replica<Journal, String, Integer> first, Cluster cluster) {
    first.submit("a", Cluster.PATIENCE);
    int leader = cluster.awaitLeader();

    cluster.crash(leader);
    int length = cluster.replica(leader % 3 + 1, Journal.class).submit("b", Cluster.PATIENCE);
    cluster.start(leader);

    assertThat(length).isEqualTo(2);
    assertThat(read(cluster, leader, Cluster.PATIENCE)).isEqualTo("ab");
  }

  @Test
  @Tag("slow")
  @DengineCluster(machine = Journal.class)
  void isolatedNodeServesNoStaleReadAndCatchesUp(Cluster cluster) {
    int follower = cluster.awaitLeader() % 3 + 1;

    cluster.isolate(follower);
    cluster.replica(follower % 3 + 1, Journal.class).submit("a", Cluster.PATIENCE);

    assertThatThrownBy(() -> read(cluster, follower, Duration.ofMillis(50)))
        .isInstanceOf(ClusterUnavailableException.class);
    cluster.network().heal();
    assertThat(read(cluster, follower, Cluster.PATIENCE)).isEqualTo("a");
  }

  @Test
  void factoryCreatesTheMachineAgainAfterARestart(@TempDir Path directory) {
    try (Cluster cluster = Cluster.of(1).machine(Journal::new).start(directory)) {
      cluster.replica(1, Journal.class).submit("a", Cluster.PATIENCE);

      cluster.stop(1);
      cluster.start(1);

      assertThat(read(cluster, 1, Cluster.PATIENCE)).isEqualTo("a");
    }
  }

  @Test
  @DengineCluster(nodes = 1, machine = Journal.class)
  void methodsThatNeedKeysSayWhatToUseInstead(Cluster cluster, @TempDir Path directory) {
    String advice = " needs the key-value store, but this cluster runs your state machine";

    assertThatThrownBy(() -> cluster.engine(1)).hasMessageStartingWith("engine(node)" + advice);
    assertThatThrownBy(() -> cluster.call(client -> client.get("k"))).hasMessageContaining(advice);
    assertThatThrownBy(cluster::endpoints).hasMessageContaining(advice);
    assertThatThrownBy(cluster::etcdEndpoints).hasMessageContaining(advice);
    assertThatThrownBy(() -> Cluster.of(1).machine(Journal::new).withPorts().start(directory))
        .hasMessageStartingWith("withPorts()" + advice);
  }

  @Test
  @DengineCluster(nodes = 1, machine = Journal.class)
  void replicaOfAnotherClassIsRejected(Cluster cluster) {
    assertThatThrownBy(() -> cluster.replica(1, Diary.class))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("Journal", "Diary");
  }

  @Test
  @DengineCluster(nodes = 1)
  void keyValueClusterHasNoReplicas(Cluster cluster) {
    assertThatThrownBy(() -> cluster.replica(1, Journal.class))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("runs the key-value store");
  }

  /// Passes a test if its parameter is rejected with the name of the cluster's machine.
  static final class ExpectsRejectedParameter implements TestExecutionExceptionHandler {
    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable thrown) {
      assertThat(thrown)
          .isInstanceOf(ParameterResolutionException.class)
          .hasMessageContaining("this cluster runs " + Journal.class.getName());
    }
  }

  @Test
  @DengineCluster(nodes = 1, machine = Journal.class)
  @ExtendWith(ExpectsRejectedParameter.class)
  void clientParameterIsRejected(Client client) {
    throw new AssertionError("got " + client);
  }

  @Test
  @DengineCluster(nodes = 1, machine = Journal.class)
  @ExtendWith(ExpectsRejectedParameter.class)
  void replicaParameterOfAnotherClassIsRejected(Replica<Diary, String, Integer> replica) {
    throw new AssertionError("got node " + replica.nodeId());
  }

  private static String read(Cluster cluster, int node, Duration deadline) {
    return cluster
        .replica(node, Journal.class)
        .read(Journal::text, ReadPolicy.LINEARIZABLE, deadline);
  }
}

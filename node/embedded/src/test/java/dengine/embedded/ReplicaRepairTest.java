package dengine.embedded;

import static dengine.embedded.FilteredCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.ClusterUnavailableException;
import dengine.api.ReadPolicy;
import dengine.engine.ReplicaStatus;
import dengine.engine.ReplicaStatus.State;
import dengine.raft.Entry;
import dengine.raft.Message;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow") // digests are compared once a second
@Timeout(180)
final class ReplicaRepairTest {
  private static final int FAULTY = 3;

  @TempDir Path directory;
  private final FilteredCluster cluster = new FilteredCluster();
  private final CompletableFuture<Void> mayLoad = new CompletableFuture<>();

  /// The commands in the log, by index.
  private final Map<Long, byte[]> logged = new ConcurrentHashMap<>();

  /// On one node, it applies "right" incorrectly, and loads a snapshot only when the test allows.
  private final class Flawed extends WordList.Named {
    private final boolean faulty;

    Flawed(int node) {
      faulty = node == FAULTY;
    }

    @Override
    public Integer apply(String word) {
      return super.apply(faulty && word.equals("right") ? "wrong" : word);
    }

    @Override
    public void load(InputStream stream) throws IOException {
      if (faulty) {
        mayLoad.join();
      }
      super.load(stream);
    }
  }

  @AfterEach
  void stop() {
    mayLoad.complete(null);
    cluster.close();
  }

  @Test
  void aDivergedReplicaLeavesServiceIsRepairedAndStillSkipsDuplicates() throws IOException {
    cluster.filter = (unused, ignored, message) -> recordCommands(message);
    cluster.start(directory, Flawed::new);
    var healthy = cluster.node(1);
    var faulty = cluster.node(FAULTY);
    faulty.submit("before");

    healthy.submit("right");

    await().until(() -> seenBy(healthy).state() == State.REPAIRING);
    assertOutOfService(faulty);
    healthy.submit("during");

    mayLoad.complete(null);
    await().until(() -> seenBy(faulty).state() == State.AGREES && seenBy(faulty).repairs() == 1);
    await().until(() -> faulty.lifecycle().notReadyReason().isEmpty());

    List<byte[]> lateCopies = List.copyOf(logged.values());
    assertThat(lateCopies).hasSizeGreaterThanOrEqualTo(3);
    lateCopies.forEach(copy -> healthy.node().proposeViaLeader(copy, LONG));
    assertThat(faulty.submit("after")).isEqualTo(4);
    for (var node : cluster.nodes()) {
      assertThat(node.read(WordList::copy)).containsExactly("before", "right", "during", "after");
    }
    long last = faulty.status().appliedIndex();
    await().until(() -> faulty.node().replicas().agreedIndex() >= last);
    assertThat(directory.resolve("node-" + FAULTY).resolve("evidence.snap")).isNotEmptyFile();
  }

  private static void assertOutOfService(Replica<WordList, String, Integer> replica) {
    assertThat(replica.lifecycle().notReadyReason()).get().asString().contains("repairing");
    assertThatThrownBy(() -> replica.submit("rejected"))
        .isInstanceOf(ClusterUnavailableException.class)
        .hasMessageContaining("use another node");
    for (ReadPolicy policy : ReadPolicy.values()) {
      assertThatThrownBy(() -> replica.read(WordList::copy, policy))
          .isInstanceOf(ClusterUnavailableException.class)
          .hasMessageContaining("use another node");
    }
  }

  private boolean recordCommands(Message message) {
    if (message instanceof Message.Replicate append) {
      append.entries().stream()
          .filter(entry -> entry.kind() == Entry.Kind.COMMAND)
          .forEach(entry -> logged.put(entry.index(), entry.payload()));
    }
    return true;
  }

  private static ReplicaStatus.Member seenBy(EmbeddedNode observer) {
    return observer.node().replicas().member(FAULTY).orElseThrow();
  }
}

package dengine.embedded;

import static dengine.embedded.FilteredCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.ReadPolicy;
import dengine.raft.Message;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
final class ReplicaFailoverTest {
  private static final List<String> WORDS =
      IntStream.range(0, 200).mapToObj(i -> "word-" + i).toList();

  @TempDir Path directory;
  private final FilteredCluster cluster = new FilteredCluster();

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void committedCommandsThatAreRetriedAtTheNextLeaderAreAppliedOnce() throws IOException {
    cluster.start(directory, unused -> new WordList());
    cluster.nodes().forEach(node -> node.read(WordList::copy)); // waits for the connections
    cluster.clock.pause();
    var leader = cluster.node(cluster.node(1).waitReady(LONG).id());
    var follower = cluster.node(leader.nodeId() % 3 + 1);
    var successor = cluster.node(follower.nodeId() % 3 + 1);
    // An idle node would have fewer commands in flight at once. These leave the state unchanged.
    for (int i = 0; i < 20; i++) {
      assertThatThrownBy(() -> follower.submit("exception")).hasMessageContaining("not this word");
    }
    // The follower can forward commands and hear of a new leader, but it cannot catch up.
    cluster.filter =
        (from, to, message) ->
            from == follower.nodeId()
                ? message instanceof Message.Forward
                : from != leader.nodeId() || to != follower.nodeId();
    List<CompletableFuture<Integer>> results = WORDS.stream().map(follower::submitAsync).toList();
    await()
        .until(
            () -> {
              cluster.clock.advance(Duration.ofMillis(1)); // the leader may hold back a batch
              return leader.read(WordList::copy, ReadPolicy.EVENTUAL).size() == WORDS.size();
            });
    long firstOfNextTerm = leader.status().lastIndex() + 1;
    assertThat(follower.submitter().retried()).isZero();

    leader.transferLeadership(successor.nodeId());
    cluster.clock.resume();
    await().until(() -> follower.submitter().retried() >= WORDS.size());
    await().until(() -> successor.status().lastIndex() >= firstOfNextTerm + WORDS.size());
    cluster.filter = (unused, ignored, unused2) -> true;
    leader.close();

    List<Integer> positions = results.stream().map(CompletableFuture::join).toList();
    assertThat(follower.submitter().retried()).isGreaterThanOrEqualTo(WORDS.size());
    assertThat(follower.submit("last")).isEqualTo(WORDS.size() + 1);
    List<String> applied = successor.read(WordList::copy);
    assertThat(positions).map(position -> applied.get(position - 1)).isEqualTo(WORDS);
    assertThat(follower.read(WordList::copy)).isEqualTo(applied);
  }
}

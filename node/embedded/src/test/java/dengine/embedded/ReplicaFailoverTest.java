package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.MemoryBudget;
import dengine.fixtures.TestPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three replicas in one JVM, over real sockets.
@Timeout(180)
final class ReplicaFailoverTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final int COMMANDS = 600;

  @TempDir Path folder;
  private final List<Replica<WordList, String, Integer>> replicas = new ArrayList<>();

  @AfterEach
  void stop() {
    replicas.forEach(Replica::close);
  }

  @Test
  void commandsOfAFollowerAreAppliedOnceWhenTheLeaderLeaves() {
    List<MemberAddress> members =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberAddress.voter(id, TestPorts.address()))
            .toList();
    for (int id = 1; id <= 3; id++) {
      var config = EngineConfig.of(id, members, folder.resolve("node-" + id)).withDeadline(LONG);
      MemoryBudget third = MemoryBudget.wholeHeap().dividedBy(3);
      replicas.add(Replica.builder(config, WordList::new).memory(third).start());
    }
    int leader = replicas.getFirst().waitReady(LONG).id();
    var follower = replicas.get(leader % 3);
    var other = replicas.get((leader + 1) % 3);

    List<CompletableFuture<Integer>> results = new ArrayList<>();
    for (int i = 0; i < COMMANDS; i++) {
      results.add(follower.submitAsync("word-" + i));
      if (i == COMMANDS / 2) {
        replicas.get(leader - 1).node().stop();
      }
    }

    List<Integer> positions = results.stream().map(CompletableFuture::join).toList();
    List<String> words = other.read(WordList::copy);
    assertThat(words).hasSize(COMMANDS);
    for (int i = 0; i < COMMANDS; i++) {
      assertThat(words.get(positions.get(i) - 1)).isEqualTo("word-" + i);
    }
  }
}

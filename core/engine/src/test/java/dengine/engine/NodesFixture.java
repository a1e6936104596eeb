package dengine.engine;

import static org.awaitility.Awaitility.await;

import dengine.engine.spi.Execution;
import dengine.engine.spi.MetaStore;
import dengine.raft.Membership;
import dengine.raft.RaftOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;

/// Nodes in one JVM with disks in memory, for the tests that extend it.
abstract class NodesFixture {

  static final Duration LONG = Duration.ofSeconds(20);
  static final NodeOptions QUICK =
      NodeOptions.DEFAULT.withRaft(
          RaftOptions.DEFAULT.withTiming(Duration.ofMillis(300), Duration.ofMillis(50)));

  final Map<Integer, MemoryStorage> disks = new TreeMap<>();
  final Map<Integer, JournalStateMachine> journals = new TreeMap<>();
  final Map<Integer, Node> nodes = new TreeMap<>();
  final InMemoryNetwork network = new InMemoryNetwork();
  Execution execution = Execution.THREADS;

  @AfterEach
  void stopAll() {
    disks.values().forEach(MemoryStorage::release);
    nodes.values().forEach(Node::close);
  }

  Node alone(NodeOptions options) {
    Node node = start(1, Membership.of(1), options);
    node.waitReady(LONG);
    return node;
  }

  void startThree() {
    for (int id = 1; id <= 3; id++) {
      start(id, Membership.of(1, 2, 3), QUICK);
    }
    until(() -> nodes.values().stream().anyMatch(Node::isLeading));
  }

  Node leader() {
    return nodes.values().stream().filter(Node::isLeading).findFirst().orElseThrow();
  }

  Node start(int id, Membership membership, NodeOptions options) {
    MemoryStorage disk = disks.computeIfAbsent(id, key -> new MemoryStorage());
    JournalStateMachine journal = new JournalStateMachine();
    journals.put(id, journal);
    Node node =
        new NodeBuilder(new MetaStore.Identity(7, id), membership)
            .storage(disk)
            .stateMachine(journal)
            .transport(network.transportOf(id))
            .options(options)
            .execution(execution)
            .start();
    nodes.put(id, node);
    return node;
  }

  static CompletableFuture<Object> propose(Node node, String line, Duration timeout) {
    CompletableFuture<Object> future = new CompletableFuture<>();
    node.propose(
        bytes(line),
        timeout,
        (result, failure) -> {
          if (failure == null) {
            future.complete(result);
          } else {
            future.completeExceptionally(failure);
          }
        });
    return future;
  }

  static byte[] bytes(String line) {
    return line.getBytes(StandardCharsets.UTF_8);
  }

  /// Waits for a state of the running nodes.
  static void until(BooleanSupplier condition) {
    await()
        .atMost(Duration.ofSeconds(50))
        .pollInterval(Duration.ofMillis(1))
        .until(condition::getAsBoolean);
  }

  /// Retries, because a transfer gives up after an election timeout, which a slow disk can exceed.
  void transfer(Node leader, int to) {
    until(
        () -> {
          try {
            leader.transferLeadership(to, LONG);
            return true;
          } catch (NodeException.Refused late) {
            return !leader.isLeading();
          }
        });
  }
}

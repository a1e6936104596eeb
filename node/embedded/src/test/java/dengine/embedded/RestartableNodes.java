package dengine.embedded;

import static org.awaitility.Awaitility.await;

import dengine.api.DEngineException;
import dengine.api.ReadPolicy;
import dengine.engine.Configuration;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/// The running engines of a test by node id, and waits for the states of their cluster.
final class RestartableNodes {

  private final Map<Integer, EmbeddedEngine> running = new ConcurrentHashMap<>();

  void add(EmbeddedEngine engine) {
    running.put(engine.nodeId(), engine);
  }

  EmbeddedEngine get(int id) {
    return running.get(id);
  }

  void stop(int... ids) {
    IntStream.of(ids).forEach(id -> running.remove(id).close());
  }

  void stopAll() {
    running.values().parallelStream().forEach(EmbeddedEngine::close);
  }

  /// Waits until all running nodes know that the nodes 1 to `count` vote, with their current disks.
  void awaitVoters(int count) {
    List<Integer> ids = IntStream.rangeClosed(1, count).boxed().toList();
    eventually(
        () ->
            running.values().stream()
                .allMatch(
                    engine -> {
                      Configuration now = engine.node().membership();
                      return now.committed()
                          && !now.membership().isJoint()
                          && now.membership().voters().equals(ids)
                          && now.membership().member(engine.nodeId()).incarnation()
                              == engine.node().incarnation();
                    }));
  }

  void makeLeader(int id) {
    eventually(
        () -> {
          for (EmbeddedEngine engine : running.values()) {
            if (engine.isLeader() && engine.nodeId() != id) {
              engine.transferLeadership(id);
            }
          }
          return get(id).isLeader();
        });
  }

  /// Writes through the leader, as soon as there is one.
  void write(String key) {
    eventually(
        () -> {
          Optional<EmbeddedEngine> leader =
              running.values().stream().filter(EmbeddedEngine::isLeader).findFirst();
          leader.ifPresent(engine -> engine.client().put(key, "value"));
          return leader.isPresent();
        });
  }

  void awaitKey(int id, String key) {
    eventually(() -> get(id).client().get(key, ReadPolicy.EVENTUAL).isPresent());
  }

  static void eventually(Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofSeconds(40))
        .ignoreExceptionsInstanceOf(DEngineException.class)
        .until(condition);
  }
}

package dengine.examples;

import dengine.api.Leader;
import dengine.api.NodeState;
import dengine.embedded.EmbeddedEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/// An application that does its work only while its node is the leader.
final class LifecycleExample {

  private final CountDownLatch over = new CountDownLatch(1);
  private boolean works;

  private LifecycleExample() {}

  /// Receives the current state first, and then every later state. Calls never overlap.
  private void onState(NodeState now) {
    switch (now.phase()) {
      case SERVING -> work(now.isLeader());
      case WAITING, STOPPING, UNREACHABLE -> work(false);
      case STOPPED -> over.countDown();
    }
  }

  private void work(boolean should) {
    if (works != should) {
      works = should;
      System.out.println(should ? "working" : "idle");
    }
  }

  public static void main(String[] arguments) throws InterruptedException {
    LifecycleExample example = new LifecycleExample();
    try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of("data"))) {
      engine.lifecycle().watch(example::onState);
      Leader leader = engine.lifecycle().waitReady(Duration.ofSeconds(5));
      System.out.println("node " + leader.id() + " leads");
    }
    example.over.await();
    System.out.println("stopped");
  }
}

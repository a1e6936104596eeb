package dengine.examples.lock;

import dengine.api.Client;
import dengine.embedded.EmbeddedEngine;
import dengine.recipes.DistributedLock;
import dengine.recipes.Holding;
import java.nio.file.Path;
import java.time.Duration;

/// Three workers take turns by using a distributed lock. With servers, the client would be a
/// `GrpcClient` and the workers would be separate processes.
final class LockExample {

  private LockExample() {}

  public static void main(String[] arguments) throws InterruptedException {
    try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of("data"))) {
      engine.waitReady(Duration.ofSeconds(10));
      Thread[] workers = new Thread[3];
      for (int i = 0; i < workers.length; i++) {
        String name = "worker " + (i + 1);
        workers[i] = Thread.startVirtualThread(() -> work(name, engine.client()));
      }
      for (Thread worker : workers) {
        worker.join();
      }
    }
  }

  private static void work(String name, Client client) {
    try (Holding held = DistributedLock.of(client, "printer").lock()) {
      System.out.println(name + " begins with token " + held.fencingToken());
      System.out.println(name + " ends");
    }
  }
}

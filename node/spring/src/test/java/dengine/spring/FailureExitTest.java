package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FailureExitTest {

  /// Starts a worker and ends in the middle of the guard's scan. It relies on the scan putting each
  /// thread into a hash map. Otherwise, the worker never starts, and the test fails.
  static final class Handover extends Thread {
    private final Thread guard = Thread.currentThread();
    private final CompletableFuture<Void> scanned = new CompletableFuture<>();
    private final CompletableFuture<Void> handedOver = new CompletableFuture<>();

    public static void main(String[] arguments) throws InterruptedException {
      Awaitility.setDefaultTimeout(Duration.ofSeconds(50));
      Thread.currentThread().setName(FailureExit.THREAD);
      new Handover().start();
      FailureExit.afterOtherThreads();
    }

    @Override
    public void run() {
      scanned.join();
      new Thread(this::work).start();
    }

    private void work() {
      handedOver.join();
      await().pollInSameThread().until(() -> guard.getState() == State.WAITING);
      System.out.println("the worker has finished");
    }

    @Override
    public int hashCode() {
      if (isAlive() && guard.equals(Thread.currentThread()) && scanned.complete(null)) {
        await().pollInSameThread().until(() -> !isAlive());
        handedOver.complete(null);
      }
      return 0;
    }

    @Override
    public boolean equals(Object other) {
      return this == other;
    }
  }

  @Test
  @Tag("slow")
  void waitsForAThreadThatStartsDuringTheScan() {
    try (ChildProcess process = Launcher.java(Handover.class).start()) {
      process.awaitLine("the worker has finished");

      assertThat(process.awaitExit()).isEqualTo(1);
    }
  }
}

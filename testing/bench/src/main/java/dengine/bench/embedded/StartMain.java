package dengine.bench.embedded;

import dengine.embedded.EmbeddedEngine;
import java.nio.file.Path;
import java.time.Duration;

/// Starts a single node in a fresh JVM, and prints how many nanoseconds that took.
public final class StartMain {

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private StartMain() {}

  /// The only argument is the data directory.
  public static void main(String[] args) {
    long start = System.nanoTime();
    try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of(args[0]))) {
      engine.waitReady(PATIENCE);
      System.out.println(System.nanoTime() - start);
    }
  }
}

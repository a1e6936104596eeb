package dengine.examples.jobs;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// A training run for the JVM's AOT cache. It reads no settings, so it cannot open real data or
/// join a cluster.
public final class Training {

  private Training() {}

  /// Calls the queue on a single node in a new temporary directory.
  public static void main(String[] arguments) throws IOException {
    Path scratch = Files.createTempDirectory("training");
    var builder = EmbeddedEngine.builder(EngineConfig.of(scratch)).service(JobQueue.SERVICE);
    try (EmbeddedEngine engine = builder.start()) {
      engine.waitReady(Duration.ofMinutes(1));
      var queue = engine.service(JobQueue.SERVICE);
      queue.submit(new JobQueue.Add("resize photo"));
      System.out.println("unfinished jobs: " + queue.query(new JobQueue.Unfinished()));
    }
  }
}

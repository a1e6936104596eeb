package dengine.examples.jobs;

import dengine.client.ReplicaClient;
import dengine.embedded.EmbeddedEngine;
import dengine.examples.jobs.JobQueue.Add;
import dengine.examples.jobs.JobQueue.JobEvent;
import dengine.examples.jobs.JobQueue.Unfinished;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;

/// Snippets from the manual that the example lacks. Compiling them keeps them up to date.
final class ServiceSnippets {
  private ServiceSnippets() {}

  static void node() {
    var config = ServerConfig.load(Path.of("dengine.toml"));
    EmbeddedEngine.builder(config).service(JobQueue.SERVICE).start().runUntilShutdown();
  }

  static void caller() {
    try (var queue = ReplicaClient.connect(JobEvent.class, "jobs-0.jobs:9081,jobs-1.jobs:9081")) {
      long id = queue.submit(new Add("resize photo")); // applied exactly once
      long left = queue.query(new Unfinished()); // linearizable, unless you pass a ReadPolicy
      System.out.println("added job " + id + " of " + left);
    }
  }
}

package dengine.examples.jobs;

import dengine.client.ReplicaClient;
import dengine.embedded.ServiceReplica;
import dengine.examples.jobs.JobQueue.Add;
import dengine.examples.jobs.JobQueue.JobEvent;
import dengine.examples.jobs.JobQueue.Unfinished;
import java.nio.file.Path;

/// Snippets from the manual that the example lacks. Compiling them keeps them up to date.
final class ServiceSnippets {
  private ServiceSnippets() {}

  static void node() {
    ServiceReplica.startWith(Path.of("dengine.toml"), JobQueue.SERVICE).runUntilShutdown();
  }

  static void caller() {
    try (var queue = ReplicaClient.connect(JobEvent.class, "jobs-0.jobs:9081,jobs-1.jobs:9081")) {
      long id = queue.submit(new Add("resize photo")); // applied exactly once
      int left = queue.query(new Unfinished()); // linearizable
      System.out.println("added job " + id + " of " + left);
    }
  }
}

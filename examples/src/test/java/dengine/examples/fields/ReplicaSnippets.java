package dengine.examples.fields;

import dengine.embedded.ServiceReplica;
import java.nio.file.Path;

/// Snippets from the manual. Compiling them keeps them up to date.
final class ReplicaSnippets {

  private ReplicaSnippets() {}

  static void node() {
    ServiceReplica.startWith(Path.of("dengine.toml"), Seats.SERVICE).runUntilShutdown();
  }
}

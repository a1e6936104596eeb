package dengine.server;

import dengine.embedded.EmbeddedEngine;
import dengine.fixtures.TestPorts;
import dengine.machine.Service;
import dengine.server.config.ServerConfig;
import java.nio.file.Path;
import java.time.Duration;

/// Starts an embedded node with a service. Unlike the library's own tests, these have both stores.
final class OneNode {
  private static final String ADDRESS = TestPorts.address();

  private OneNode() {}

  static EmbeddedEngine start(Path directory, String store, Service<?, ?> service) {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.listen_address", ADDRESS)
            .set("cluster.db_root_dir", directory.toString())
            .set("storage.state_machine", store)
            .set("raft.general_raft_timeout_duration_in_ms", "60s")
            .build();
    EmbeddedEngine engine = EmbeddedEngine.builder(config).service(service).start();
    engine.waitReady(Duration.ofMinutes(1));
    return engine;
  }
}

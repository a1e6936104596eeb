package dengine.bench.etcd;

import java.io.IOException;
import java.nio.file.Path;

/// Three nodes of etcd, for a benchmark that has its own client.
public final class EtcdCluster implements AutoCloseable {

  private final ServerCluster servers;

  /// Starts the nodes, and waits for them.
  public EtcdCluster(Path program, Path directory) throws IOException {
    servers = new ServerCluster(new ServerProgram.Etcd(program.toString()), 3, directory);
    servers.awaitStarted();
  }

  /// The address of the leader.
  public String leader() {
    return servers.endpoints().split(",", -1)[servers.leader()];
  }

  @Override
  public void close() {
    servers.close();
  }
}

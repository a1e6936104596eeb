package dengine.bench.cluster;

import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.embedded.EmbeddedEngine;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Three durable nodes in this process, so that one clock can time events on all of them. Unlike in
/// a [BenchCluster], any node may lead.
public final class InProcessCluster implements AutoCloseable {

  private final Path dir;
  private final List<EmbeddedEngine> nodes = new ArrayList<>();

  private InProcessCluster(Path dir) {
    this.dir = dir;
  }

  /// Starts a new cluster, and waits until every node is ready.
  public static InProcessCluster start(BenchOptions options) throws IOException {
    Path dir = Files.createTempDirectory(options.dir(), "bench");
    String addresses =
        Stream.generate(TestPorts::address).limit(3).collect(Collectors.joining(","));
    InProcessCluster cluster = new InProcessCluster(dir);
    try {
      for (int id = 1; id <= 3; id++) {
        cluster.nodes.add(
            EmbeddedEngine.start(
                BenchCluster.config(id, addresses, dir, Durability.DISK, options.election())));
      }
      cluster.nodes.forEach(node -> node.waitReady(BenchCluster.PATIENCE));
      return cluster;
    } catch (RuntimeException failure) {
      cluster.close();
      throw failure;
    }
  }

  /// The node with this id, from 1 to 3.
  public EmbeddedEngine node(int id) {
    return nodes.get(id - 1);
  }

  @Override
  public void close() throws IOException {
    nodes.forEach(EmbeddedEngine::close);
    PortableFiles.deleteTree(dir);
  }
}

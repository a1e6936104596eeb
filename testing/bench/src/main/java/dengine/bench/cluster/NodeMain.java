package dengine.bench.cluster;

import dengine.api.DEngineException;
import dengine.embedded.EmbeddedEngine;
import dengine.fixtures.process.ChildProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A follower in a process of its own, which runs until its input ends.
public final class NodeMain {

  private NodeMain() {}

  static ChildProcess start(
      int id, String addresses, Path dir, BenchCluster.Durability durability, Duration election) {
    ChildProcess childProcess =
        BenchCluster.startJvm(
            List.of("-Xmx2g"),
            NodeMain.class,
            Integer.toString(id),
            addresses,
            dir.toString(),
            durability.name(),
            election.toString());
    childProcess.awaitLine();
    return childProcess;
  }

  public static void main(String[] args) throws IOException {
    BenchCluster.Durability durability = BenchCluster.Durability.valueOf(args[3]);
    try (EmbeddedEngine engine =
            EmbeddedEngine.start(
                BenchCluster.config(
                    Integer.parseInt(args[0]),
                    args[1],
                    Path.of(args[2]),
                    durability,
                    Duration.parse(args[4])));
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      System.out.println("started");
      while (input.readLine() != null) {
        yieldTo1(engine);
        System.out.println("done");
      }
    }
  }

  /// Transfers leadership to node 1 if this node leads.
  static void yieldTo1(EmbeddedEngine engine) {
    try {
      if (engine.isLeader()) {
        engine.transferLeadership(1);
      }
    } catch (DEngineException notNow) {
      System.err.println("leadership not transferred: " + notNow.getMessage());
    }
  }
}

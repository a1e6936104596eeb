package dengine.bench.postgres;

import dengine.bench.tables.BenchNodes;
import dengine.embedded.EmbeddedEngine;
import java.io.IOException;
import java.nio.file.Path;

/// One node of a [LedgerCluster]. Arguments: all addresses, its id, the store and the directory.
public final class LedgerNodeMain {

  private final EmbeddedEngine engine;

  private LedgerNodeMain(String[] arguments) {
    var config =
        new BenchNodes(arguments[0], arguments[1])
            .config(Path.of(arguments[3]), arguments[1])
            .set("storage.state_machine", arguments[2])
            .set("raft.general_raft_timeout_duration_in_ms", "120s");
    engine = EmbeddedEngine.builder(config.build()).service(Ledger.SERVICE).start();
  }

  /// Runs until its input ends.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    BenchNodes.serve(() -> new LedgerNodeMain(arguments)::execute);
  }

  private String execute(String[] order) {
    return switch (order[0]) {
      case "audit" -> engine.service(Ledger.SERVICE).read(Ledger::audit);
      case "catch-up" -> {
        var _ = engine.service(Ledger.SERVICE).read(ledger -> ledger.branches().size());
        yield engine.isLeader() ? "leader" : "follower";
      }
      case "hand-over" -> BenchNodes.handOver(engine);
      default -> throw new IllegalArgumentException("unknown order " + order[0]);
    };
  }
}

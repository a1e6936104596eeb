package dengine.bench.tables;

import dengine.api.DEngineException;
import dengine.embedded.EmbeddedEngine;
import dengine.engine.spi.MemoryBudget;
import dengine.fixtures.load.ClosedLoop;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/// The child's side of a [LoadProcess]: the settings of its nodes, and its responses to orders.
///
/// @param addresses of all nodes of the cluster
/// @param ids of the nodes in this process
public record BenchNodes(List<String> addresses, List<String> ids) {

  private static final Logger ENGINE = Logger.getLogger("dengine");

  @FunctionalInterface
  public interface Orders {
    String execute(String[] order) throws InterruptedException;
  }

  /// Takes lists that are separated by commas.
  public BenchNodes(String addresses, String ids) {
    this(List.of(addresses.split(",", -1)), List.of(ids.split(",", -1)));
  }

  public ServerConfigBuilder config(Path directory, String id) {
    String all =
        IntStream.range(0, addresses.size())
            .mapToObj(i -> (i + 1) + "=" + addresses.get(i))
            .collect(Collectors.joining(","));
    return ServerConfig.builder()
        .set("cluster.node_id", id)
        .set("cluster.initial_cluster", all)
        .set("cluster.listen_address", addresses.get(Integer.parseInt(id) - 1))
        .set("cluster.db_root_dir", directory.resolve(id).toString())
        .set("cluster.serve_clients", "true");
  }

  MemoryBudget memory() {
    return MemoryBudget.wholeHeap().dividedBy(ids.size());
  }

  /// Responds to each line of the input with one line, and then ends the process.
  public static void serve(Supplier<Orders> start) throws IOException, InterruptedException {
    ENGINE.setLevel(Level.SEVERE);
    try (var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      Orders orders = start.get();
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println(LoadProcess.RESPONSE + orders.execute(line.split(" ", -1)));
      }
    } catch (RuntimeException failure) {
      System.getLogger("bench").log(System.Logger.Level.ERROR, "an order has failed", failure);
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }

  /// Tries to make node 1 the leader, and returns the response to that order.
  public static String handOver(EmbeddedEngine engine) {
    try {
      engine.admin().transferLeadership(1);
    } catch (DEngineException e) {
      System.err.println("node 1 has not taken the leadership yet: " + e.getMessage());
    }
    return "done";
  }

  public static ClosedLoop.Totals requireSuccess(ClosedLoop.Totals totals) {
    if (totals.failed() > 0) {
      throw new IllegalStateException(totals.failed() + " calls failed: " + totals.lastFailure());
    }
    return totals;
  }

  /// The response to an order that runs a load.
  static String figures(ClosedLoop.Totals totals, Histogram nanos) {
    return "%d %d %d %d %d"
        .formatted(
            totals.succeeded(),
            totals.elapsed().toNanos(),
            nanos.getValueAtPercentile(99),
            nanos.getMaxValue(),
            totals.failed());
  }
}

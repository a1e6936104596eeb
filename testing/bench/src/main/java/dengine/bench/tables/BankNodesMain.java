package dengine.bench.tables;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.service.ServiceClient;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.tables.Accounts.Count;
import dengine.bench.tables.Accounts.Open;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import dengine.embedded.ServiceReplica;
import dengine.engine.spi.MemoryBudget;
import dengine.fixtures.load.ClosedLoop;
import dengine.server.config.ServerConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/// A process with some or all nodes of a bank. It reads one order per line, and responds with one
/// line; see [BankProcess].
///
/// Arguments: `fields` or `tables`, the store, the directory, all addresses, and the ids of this
/// process's nodes.
public final class BankNodesMain {

  private static final Logger ENGINE = Logger.getLogger("dengine");
  private static final int ROWS_PER_COMMAND = 2000;
  private static final Bytes VALUE = Bytes.of("{\"owner\":\"owner 1234567\",\"balance\":1000000}");

  private record Member(EmbeddedNode node, ServiceClient<Void> bank) {}

  private final List<Member> members = new ArrayList<>();

  private BankNodesMain(String[] arguments) {
    String[] addresses = arguments[3].split(",", -1);
    String[] ids = arguments[4].split(",", -1);
    String all =
        IntStream.range(0, addresses.length)
            .mapToObj(i -> (i + 1) + "=" + addresses[i])
            .collect(Collectors.joining(","));
    for (String id : ids) {
      var config =
          ServerConfig.builder()
              .set("cluster.node_id", id)
              .set("cluster.initial_cluster", all)
              .set("cluster.listen_address", addresses[Integer.parseInt(id) - 1])
              .set("cluster.db_root_dir", Path.of(arguments[2], id).toString())
              .set("cluster.serve_clients", "true")
              .set("raft.general_raft_timeout_duration_in_ms", "120s");
      MemoryBudget memory = MemoryBudget.wholeHeap().dividedBy(ids.length);
      if (arguments[0].equals("fields")) {
        var replica =
            ServiceReplica.builder(config.build(), Accounts.WITH_FIELDS).memory(memory).start();
        members.add(new Member(replica, replica));
      } else {
        config.set("storage.state_machine", arguments[1]);
        var engine =
            EmbeddedEngine.builder(config.build())
                .service(TableBank.SERVICE)
                .memory(memory)
                .start();
        members.add(new Member(engine, engine.service(TableBank.SERVICE)));
      }
    }
  }

  /// Runs until its input ends.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    ENGINE.setLevel(Level.SEVERE);
    try (var orders =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      BankNodesMain nodes = new BankNodesMain(arguments);
      for (String line = orders.readLine(); line != null; line = orders.readLine()) {
        System.out.println(BankProcess.RESPONSE + nodes.execute(line.split(" ", -1)));
      }
    } catch (RuntimeException failure) {
      System.getLogger("bench").log(System.Logger.Level.ERROR, "an order has failed", failure);
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }

  private String execute(String[] order) throws InterruptedException {
    int[] numbers = Stream.of(order).skip(1).mapToInt(Integer::parseInt).toArray();
    return switch (order[0]) {
      case "count" -> String.valueOf(members.getFirst().bank.query(new Count()));
      case "open" -> open(numbers[0], numbers[1]);
      case "fill" -> fill(numbers[0]);
      default -> run(order[0], numbers[0], numbers[1], Duration.ofMillis(numbers[2]));
    };
  }

  private String open(int from, int to) throws InterruptedException {
    var bank = members.getFirst().bank;
    ClosedLoop.futures(
            4,
            caller -> {
              int first = from + (int) caller.sequence() * ROWS_PER_COMMAND;
              return bank.submitAsync(new Open(first, Math.min(ROWS_PER_COMMAND, to - first)));
            })
        .fill(Math.ceilDiv(to - from, ROWS_PER_COMMAND));
    return "opened";
  }

  private String fill(int keys) throws InterruptedException {
    AsyncClient client = keysOf(member(true));
    ClosedLoop.futures(
            1000, caller -> client.put(Bytes.of(Accounts.name((int) caller.sequence())), VALUE))
        .fill(keys);
    return "filled";
  }

  private static AsyncClient keysOf(Member member) {
    return ((EmbeddedEngine) member.node).client().viaLeader().async();
  }

  private Member member(boolean leads) {
    members.forEach(member -> member.node.waitReady(BenchCluster.PATIENCE));
    return members.stream()
        .filter(member -> member.node.isLeader() == leads)
        .findFirst()
        .orElseThrow();
  }

  /// With the suffix `+snapshots`, the nodes take snapshots in turn and without a pause.
  private String run(String work, int inFlight, int accounts, Duration time)
      throws InterruptedException {
    Member member = member(!work.equals("follower"));
    AsyncClient keys = work.startsWith("put") ? keysOf(member) : null;
    ClosedLoop loop =
        ClosedLoop.futures(
            inFlight,
            caller ->
                keys != null
                    ? keys.put(Bytes.of(Accounts.name(caller.random(accounts))), VALUE)
                    : work.equals("rotate")
                        ? member.bank.submitAsync(new TableBank.Rotate())
                        : member.bank.submitAsync(Accounts.random(caller, accounts)));
    AtomicBoolean snapshots = new AtomicBoolean(work.endsWith("+snapshots"));
    var snapshotter =
        CompletableFuture.runAsync(
            () -> {
              for (int turn = 0; snapshots.get(); turn++) {
                var _ = members.get(turn % members.size()).node.admin().createSnapshot();
              }
            },
            task -> Thread.ofPlatform().start(task));
    Histogram nanos = new ConcurrentHistogram(3);
    ClosedLoop.Totals totals = loop.withLatencies(nanos::recordValue).run(time);
    snapshots.set(false);
    snapshotter.join();
    if (totals.failed() > 0) {
      throw new IllegalStateException(totals.failed() + " calls failed: " + totals.lastFailure());
    }
    return "%d %d %d %d"
        .formatted(
            totals.succeeded(),
            totals.elapsed().toNanos(),
            nanos.getValueAtPercentile(99),
            nanos.getMaxValue());
  }
}

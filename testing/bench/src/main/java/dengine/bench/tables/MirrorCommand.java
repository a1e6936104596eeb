package dengine.bench.tables;

import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.engine.file.PortableFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures a remote mirror of a [TableBank] during transfers. The mirror has a heap of 256 MiB.
@Command(name = "mirror", description = "The delay and the cost of a mirror, or its first copy.")
public final class MirrorCommand implements Callable<Integer> {

  @Mixin BenchOptions options = new BenchOptions();

  @Option(names = "--store", paramLabel = "STORE", description = "memory or rocksdb.")
  String store = "memory";

  @Option(names = "--in-flight", paramLabel = "N", description = "Concurrent transfers.")
  int inFlight = 64;

  @Option(
      names = "--first-copy",
      description = "Instead, copy --keys rows from a single node, and check the copy.")
  boolean measuresFirstCopy;

  private final Report report = new Report("testing/bench/run mirror");

  /// For picocli.
  public MirrorCommand() {}

  @Override
  public Integer call() throws Exception {
    Path directory = Files.createTempDirectory(options.dir(), "dengine-bench-");
    String addresses = LoadProcess.addresses(measuresFirstCopy ? 1 : 3);
    try (var bank = open("mirrored", directory, addresses);
        var mirror =
            LoadProcess.start(
                MirrorMain.class, "", "256m", addresses, String.valueOf(options.keys()))) {
      if (measuresFirstCopy) {
        copyUnderLoad(bank, mirror);
      } else {
        compare(directory, bank, mirror);
      }
    } finally {
      PortableFiles.deleteTree(directory);
    }
    report.finish(null);
    return 0;
  }

  private LoadProcess open(String kind, Path directory, String addresses) {
    String ids = measuresFirstCopy ? "1" : "1,2,3";
    String own = directory.resolve(kind).toString();
    var bank = LoadProcess.start(BankNodesMain.class, "", "4g", kind, store, own, addresses, ids);
    var _ = bank.order("open 0 " + options.keys());
    return bank;
  }

  private void compare(Path directory, LoadProcess bank, LoadProcess mirror) throws Exception {
    try (var plain = open("tools", directory, LoadProcess.addresses(3))) {
      var _ = mirror.order("copy");
      report.add(
          "%s, %d transfers in flight".formatted(store, inFlight),
          new Comparison()
              .add("not mirrored", plain.load("leader", inFlight, options.keys()))
              .add("with a mirror", bank.load("leader", inFlight, options.keys()))
              .run(options));
    }
    var _ = probe(bank, mirror, options.warmUp().dividedBy(3));
    String[] delays = probe(bank, mirror, options.measuredTime());
    report.add("from sending a command to the mirror, median", Double.parseDouble(delays[0]), "ms");
    report.add("from sending a command to the mirror, p99", Double.parseDouble(delays[1]), "ms");
    report.add("from sending a command to its response, p99", Double.parseDouble(delays[2]), "ms");
  }

  private String[] probe(LoadProcess bank, LoadProcess mirror, Duration time) {
    var probes = inBackground(mirror, "probe " + time.toMillis());
    var _ = transfer(bank, time);
    var _ = probes.join();
    return mirror.order("delays").split(" ", -1);
  }

  private void copyUnderLoad(LoadProcess bank, LoadProcess mirror) {
    var _ = transfer(bank, options.warmUp());
    report.add("transfers before", transfer(bank, options.slot()), "per second");
    long start = System.nanoTime();
    var end = inBackground(mirror, "copy").thenApply(_ -> System.nanoTime());
    double rates = 0;
    int slots = 0;
    do {
      rates += transfer(bank, options.slot());
      slots++;
    } while (!end.isDone());
    report.add("first copy of " + options.keys() + " rows", (end.join() - start) / 1e9, "s");
    report.add("transfers meanwhile", rates / slots, "per second");
    var _ = probe(bank, mirror, options.slot());
    System.out.println("The mirror has every account, and its balances have always added up.");
  }

  private static CompletableFuture<String> inBackground(LoadProcess process, String order) {
    return CompletableFuture.supplyAsync(
        () -> process.order(order), task -> Thread.ofPlatform().start(task));
  }

  private double transfer(LoadProcess bank, Duration time) {
    return bank.run("leader", inFlight, options.keys(), time).sample().perSecond();
  }
}

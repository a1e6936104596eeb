package dengine.bench.suite;

import com.sun.management.ThreadMXBean;
import dengine.api.ReadPolicy;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.StoreLoads;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.process.ChildProcess;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// GC pauses, heap per key, and garbage per call.
public final class HeapUsage {

  private static final Pattern PAUSE = Pattern.compile("\\[(\\d+)ms\\].*Pause .* (\\d+[.,]\\d+)ms");
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static final Duration TIMEOUT = Duration.ofHours(1);

  private HeapUsage() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    pauses(options, report);
    footprint(report);
    garbage(options, report);
  }

  private static void pauses(BenchOptions options, Report report) throws IOException {
    Path dir = Files.createTempDirectory(options.dir(), "memory");
    String time = options.measuredTime().toString();
    double[] ours = pauses(dir.resolve("engine.log"), "engine", time, dir.toString());
    double[] objects = pauses(dir.resolve("objects.log"), "objects", time);
    PortableFiles.deleteTree(dir);
    report.add(
        "longest of %.0f G1 pauses under updates, 1 M keys, 2 GiB heap".formatted(ours[1]),
        ours[0],
        "ms");
    report.add("longest of %.0f with values as objects".formatted(objects[1]), objects[0], "ms");
  }

  /// The longest pause in milliseconds, and their number.
  private static double[] pauses(Path log, String... arguments) throws IOException {
    long from;
    try (ChildProcess childProcess =
        BenchCluster.startJvm(
            List.of("-Xms2g", "-Xmx2g", "-XX:+UseG1GC", "-Xlog:gc:file=" + log + ":uptimemillis"),
            HeapMain.class,
            arguments)) {
      from = Long.parseLong(childProcess.awaitLine());
      double rate = Double.parseDouble(childProcess.nextLine(TIMEOUT).orElseThrow());
      System.out.println("    " + arguments[0] + ": " + Report.rate(rate));
      childProcess.awaitExit();
    }
    double[] result = new double[2];
    for (String line : Files.readAllLines(log)) {
      Matcher pause = PAUSE.matcher(line);
      if (pause.find() && Long.parseLong(pause.group(1)) > from) {
        result[0] = Math.max(result[0], Double.parseDouble(pause.group(2).replace(',', '.')));
        result[1]++;
      }
    }
    if (result[1] == 0) {
      throw new IOException("no pause was seen, see " + log);
    }
    return result;
  }

  private static void footprint(Report report) {
    try (ChildProcess childProcess =
        BenchCluster.startJvm(List.of("-Xmx2g"), HeapMain.class, "footprint")) {
      report.add(
          "heap per key beyond key and value, 1 M keys",
          Double.parseDouble(childProcess.awaitLine()),
          "B");
    }
  }

  private static void garbage(BenchOptions options, Report report) throws Exception {
    try (BenchCluster cluster = BenchCluster.three(options, Durability.PAGE_CACHE)) {
      StoreLoads loads = new StoreLoads(cluster.client(), options.keys());
      loads.fill();
      Comparison.Load puts = cluster.load(loads.blockingPuts(100));
      Comparison.Load gets = cluster.load(loads.blockingGets(100, ReadPolicy.LEASE));
      report.add("garbage per write on the leader", allocated(options, puts), "B");
      report.add("garbage per lease read", allocated(options, gets), "B");
    }
  }

  private static double allocated(BenchOptions options, Comparison.Load load) throws Exception {
    load.run(options.warmUp());
    long before = THREADS.getTotalThreadAllocatedBytes();
    long start = System.nanoTime();
    double rate = load.run(options.slot()).perSecond();
    double operations = rate * (System.nanoTime() - start) / 1e9;
    return (THREADS.getTotalThreadAllocatedBytes() - before) / operations;
  }
}

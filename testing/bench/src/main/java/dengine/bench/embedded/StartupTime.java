package dengine.bench.embedded;

import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.InProcessCluster;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Latencies;
import dengine.bench.measure.Report;
import dengine.embedded.EmbeddedEngine;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.process.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// The time from `start` until `waitReady` returns, with empty data directories.
final class StartupTime {

  private StartupTime() {}

  static void run(BenchOptions options, Report report) throws Exception {
    report.add("start of 1 node, warm JVM", Latencies.of(options, () -> inThisJvm(options)));
    // These starts take longer, so they get more time to collect samples.
    Duration longer = options.measuredTime().multipliedBy(2);
    inFreshJvm(options); // reads the class files into the page cache
    report.add("start of 1 node, fresh JVM", Latencies.during(longer, () -> inFreshJvm(options)));
    threeNodes(options);
    report.add("start of 3 nodes, warm JVM", Latencies.during(longer, () -> threeNodes(options)));
  }

  private static long inThisJvm(BenchOptions options) throws IOException {
    Path dir = Files.createTempDirectory(options.dir(), "start");
    long start = System.nanoTime();
    try (EmbeddedEngine engine = EmbeddedEngine.start(dir)) {
      engine.waitReady(BenchCluster.PATIENCE);
      return System.nanoTime() - start;
    } finally {
      PortableFiles.deleteTree(dir);
    }
  }

  /// Includes loading the engine's classes, but not the JVM's own startup before `main`.
  private static long inFreshJvm(BenchOptions options) throws IOException {
    Path dir = Files.createTempDirectory(options.dir(), "start");
    try (ChildProcess childProcess =
        BenchCluster.startJvm(List.of("-Xmx2g"), StartMain.class, dir.toString())) {
      long nanos = Long.parseLong(childProcess.awaitLine());
      childProcess.awaitExit();
      return nanos;
    } finally {
      PortableFiles.deleteTree(dir);
    }
  }

  private static long threeNodes(BenchOptions options) throws IOException {
    long start = System.nanoTime();
    try (var _ = InProcessCluster.start(options)) {
      return System.nanoTime() - start;
    }
  }
}

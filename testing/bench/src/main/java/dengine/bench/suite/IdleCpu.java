package dengine.bench.suite;

import com.sun.management.OperatingSystemMXBean;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Report;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// P20: processor time of three idle nodes.
public final class IdleCpu {

  /// Until the JIT compiler and the garbage collector have finished the work of the start.
  private static final Duration SETTLE = Duration.ofSeconds(60);
  private static final Duration TIME = Duration.ofSeconds(20);

  private IdleCpu() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    OperatingSystemMXBean system =
        (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    try (BenchCluster benchCluster = BenchCluster.three(options, Durability.DISK)) {
      TimeUnit.NANOSECONDS.sleep(SETTLE.toNanos());
      long own = system.getProcessCpuTime();
      long followers = benchCluster.followersCpu().toNanos();
      TimeUnit.NANOSECONDS.sleep(TIME.toNanos());
      own = system.getProcessCpuTime() - own;
      followers = benchCluster.followersCpu().toNanos() - followers;
      report.atMost(
          "P20: idle cluster, all three nodes",
          100.0 * (own + followers) / TIME.toNanos(),
          " % of a core",
          1,
          "not measured",
          "leader %.2f %%, followers together %.2f %%"
              .formatted(100.0 * own / TIME.toNanos(), 100.0 * followers / TIME.toNanos()));
    }
  }
}

package dengine.bench.suite;

import dengine.bench.baseline.RawFile;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;

/// P14: syncs per second of preallocated log files, compared with growing ones.
public final class LogPreallocation {

  private LogPreallocation() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    for (int kib : new int[] {4, 64}) {
      try (RawFile ready = RawFile.preallocated(options.dir(), kib << 10);
          RawFile growing = RawFile.growing(options.dir(), kib << 10)) {
        String suffix = ", " + kib + " KiB per sync";
        Comparison comparison =
            Comparison.measure(
                options,
                new Side("preallocated" + suffix, ready::run),
                new Side("growing" + suffix, growing::run));
        report.atLeast(
            "P14: preallocated vs growing" + suffix,
            comparison,
            "preallocated" + suffix,
            "growing" + suffix,
            kib == 4 ? 1.3 : 1.5,
            kib == 4 ? "1.41" : "1.84");
        report.absolute("syncs", comparison);
      }
    }
  }
}

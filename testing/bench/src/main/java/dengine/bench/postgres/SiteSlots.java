package dengine.bench.postgres;

import dengine.bench.postgres.SiteLoad.Callers;
import dengine.bench.tables.LoadProcess;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;

/// Warms up and measures the application of one side. The benchmark's thread owns this object.
final class SiteSlots {

  private static final Duration LEAD_IN = Duration.ofMillis(200);
  private static final Duration WARM_UP_PASS = Duration.ofSeconds(5);

  /// The JIT compilers count as idle if they use less than this share of a pass's CPU time.
  private static final double IDLE_JIT_PERCENT = 3;

  private final String name;
  private final Function<Callers, List<LoadProcess>> applications;
  private final Supplier<Usage> cpuSoFar;
  private long acknowledged;

  SiteSlots(
      String name, Function<Callers, List<LoadProcess>> applications, Supplier<Usage> cpuSoFar) {
    this.name = name;
    this.applications = applications;
    this.cpuSoFar = cpuSoFar;
  }

  /// Repeats a pass over all loads until the JIT compilers are idle, or the limit is reached.
  void warmUp(List<SiteLoad> loads, Duration limit) {
    long passes = Math.max(1, limit.dividedBy(WARM_UP_PASS));
    Duration slot = limit.dividedBy(passes * loads.size());
    long start = System.nanoTime();
    double jitPercent = 100;
    for (long pass = 0; pass < passes && jitPercent >= IDLE_JIT_PERCENT; pass++) {
      jitPercent =
          loads.stream().map(load -> run(load, slot)).reduce(Usage.NONE, Usage::plus).jitPercent();
    }
    System.out.printf(
        Locale.ROOT,
        "  %s: after a warm-up of %.0f s, the JIT compilers are %s (%.1f%% of the CPU time)%n",
        name,
        (System.nanoTime() - start) / 1e9,
        jitPercent < IDLE_JIT_PERCENT ? "idle" : "still busy",
        jitPercent);
  }

  Usage measure(SiteLoad load, int seconds) {
    run(load, LEAD_IN);
    return run(load, Duration.ofSeconds(seconds));
  }

  /// Checks the number of edits in each copy, and returns it.
  long verify(List<String> edits) {
    if (!edits.stream().allMatch(String.valueOf(acknowledged)::equals)) {
      throw new IllegalStateException(
          "%s acknowledged %s edits, but its copies have %s".formatted(name, acknowledged, edits));
    }
    return acknowledged;
  }

  private Usage run(SiteLoad load, Duration time) {
    List<LoadProcess> callers = applications.apply(load.callers());
    int threads = load.callers().threads / callers.size();
    String order = "%s %s %s %s".formatted(load.work(), load.policy(), threads, time.toMillis());
    Usage before = cpuSoFar.get();
    double calls = 0;
    double seconds = 0;
    for (String response : LoadProcess.orderAll(callers, order)) {
      String[] figures = response.split(" ", -1);
      calls += Double.parseDouble(figures[0]);
      seconds = Math.max(seconds, Long.parseLong(figures[1]) / 1e9);
      acknowledged += Long.parseLong(figures[2]);
    }
    return new Usage(calls, seconds, 0, 0, 0).plus(cpuSoFar.get().since(before));
  }
}

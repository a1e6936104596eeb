package dengine.engine.loop;

import dengine.engine.apply.ApplyWork;
import java.util.Arrays;

/// Estimates how long the state machine takes for a command. Owned by the event loop.
///
/// There are two estimates. The *recent* one reacts at once, but a single slow command or a cold
/// JVM distorts it, so it may only delay commands. The *sustained* one is slow and optimistic, and
/// may reject them.
final class ApplyRate {

  /// The recent estimate remembers at most this many commands and this much time.
  private static final double RECENT_COMMANDS = 256;

  private static final double RECENT_NANOS = 500_000_000;

  /// The sustained estimate is the fastest of the last few samples of at least this length.
  private static final long SAMPLE_NANOS = 100_000_000;

  private static final int SAMPLES = 3;

  /// Less work than this may be the warm-up of the JIT compiler.
  private static final long SUSTAINED_NANOS = 1_000_000_000;

  private static final long PERIOD_NANOS = 1_000_000_000;

  private final double[] samples = new double[SAMPLES];
  private ApplyWork total = ApplyWork.NONE;
  private ApplyWork sustainedFrom = ApplyWork.NONE;
  private ApplyWork sampleFrom = ApplyWork.NONE;
  private long sampled;
  private double recentCommands;
  private double recentNanos;
  private long periodEnd = Long.MIN_VALUE;
  private long inThisPeriod;
  private long inLastPeriod;

  /// @param work all that the state machine has done so far
  void observe(ApplyWork work, long now) {
    if (now >= periodEnd) {
      inLastPeriod = now < periodEnd + PERIOD_NANOS ? inThisPeriod : 0;
      inThisPeriod = 0;
      periodEnd = now + PERIOD_NANOS;
    }
    if (work.commands() == total.commands()) {
      return;
    }
    ApplyWork added = work.since(total);
    total = work;
    inThisPeriod += added.commands();
    double excess = Math.max(recentCommands / RECENT_COMMANDS, recentNanos / RECENT_NANOS);
    recentCommands = recentCommands / Math.max(1, excess) + added.commands();
    recentNanos = recentNanos / Math.max(1, excess) + added.nanos();
    ApplyWork sample = work.since(sampleFrom);
    if (sample.nanos() >= SAMPLE_NANOS) {
      samples[(int) (sampled++ % SAMPLES)] = (double) sample.nanos() / sample.commands();
      sampleFrom = work;
    }
  }

  /// Makes the sustained estimate ignore all work so far.
  void restartSustained() {
    sustainedFrom = total;
    sampleFrom = total;
    sampled = 0;
  }

  /// The number of commands that were applied in the last second or two.
  long latelyApplied() {
    return inThisPeriod + inLastPeriod;
  }

  /// Nanoseconds per command; 0 if unknown.
  double recent() {
    return recentCommands == 0 ? 0 : recentNanos / recentCommands;
  }

  /// Nanoseconds per command; 0 if unknown.
  double sustained() {
    return sampled < SAMPLES || total.nanos() - sustainedFrom.nanos() < SUSTAINED_NANOS
        ? 0
        : Arrays.stream(samples).min().orElseThrow();
  }
}

package dengine.engine.loop;

import dengine.engine.latency.StageTimer;

/// Times a leader's commits. It follows one batch at a time and then moves on to the newest, so it
/// needs no queue and still sees every stall that ends in a commit. Owned by the event loop.
final class CommitSampler {
  final StageTimer timer;
  private long lastIndex;
  private long lastAppendedAt;

  /// The last index of the batch being timed; 0 for none.
  private long sampled;

  CommitSampler(StageTimer timer) {
    this.timer = timer;
  }

  /// Called at the end of each turn.
  void update(long now, boolean leads, long last, long commit) {
    if (last != lastIndex) {
      lastIndex = last;
      lastAppendedAt = now;
    }
    if (sampled != 0 && !leads) {
      timer.abandon(now);
      sampled = 0;
    } else if (sampled != 0 && commit >= sampled) {
      timer.end(now);
      sampled = 0;
    }
    if (sampled == 0 && leads && last > commit) {
      timer.begin(lastAppendedAt);
      sampled = last;
    }
  }
}

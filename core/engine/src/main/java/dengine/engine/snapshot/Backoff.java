package dengine.engine.snapshot;

/// Exponential backoff: each failure doubles the wait. For use by one thread.
final class Backoff {

  private final long first;
  private final long last;
  private long wait;
  private long until = Long.MIN_VALUE;

  /// @param first nanoseconds of the first wait
  /// @param last nanoseconds of the longest wait
  Backoff(long first, long last) {
    this.first = first;
    this.last = last;
    this.wait = first;
  }

  /// An attempt failed: starts a wait, twice as long as the last one.
  void failed(long now) {
    until = now + wait;
    wait = Math.min(last, 2 * wait);
  }

  /// An attempt succeeded: the next wait starts short again.
  void succeeded() {
    wait = first;
    until = Long.MIN_VALUE;
  }

  /// Whether the wait is over.
  boolean isOver(long now) {
    return until == Long.MIN_VALUE || now - until >= 0;
  }

  /// When the wait ends; `now` if there is none.
  long until(long now) {
    return until == Long.MIN_VALUE ? now : until;
  }
}

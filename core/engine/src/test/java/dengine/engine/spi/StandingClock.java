package dengine.engine.spi;

/// A clock that a test sets.
final class StandingClock implements Clock {

  @Override
  public long nanoTime() {
    return 0;
  }

  @Override
  public long wallMillis() {
    return 0;
  }
}

package dengine.engine.spi;

/// A node's source of time.
public interface Clock {

  /// The system clock.
  Clock SYSTEM =
      new Clock() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public long wallMillis() {
          return System.currentTimeMillis();
        }
      };

  /// Monotonic nanoseconds from an arbitrary origin.
  long nanoTime();

  /// Wall clock in milliseconds since 1970; may jump.
  long wallMillis();
}

package dengine.rocksdb;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs a lookup whose reads of single keys may only use the write buffers and the block cache.
final class CachedReads {

  /// Abandons the lookup. It has no stack trace, because cache misses are common.
  private static final class Miss extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Miss() {
      super("the key is not in the cache", null, false, false);
    }
  }

  private static final ThreadLocal<Boolean> ACTIVE = ThreadLocal.withInitial(() -> false);

  private CachedReads() {}

  /// Returns null if the lookup was abandoned.
  static <T> @Nullable T run(Supplier<T> lookup) {
    Boolean before = ACTIVE.get();
    ACTIVE.set(true);
    try {
      return lookup.get();
    } catch (Miss miss) {
      return null;
    } finally {
      ACTIVE.set(before);
    }
  }

  /// Whether this thread is in such a lookup.
  static boolean isActive() {
    return ACTIVE.get();
  }

  /// The exception to throw if a read would have to wait for the disk.
  static RuntimeException miss() {
    return new Miss();
  }
}

package dengine.kv.memory;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Epoch pins: the revisions at which multi-key reads and views work, so that the writer frees no
/// record they may need (epoch-based reclamation, with revisions as epochs).
///
/// A reader pins a published revision, and only *then* loads the one it works at, which is the same
/// or a newer one. The writer publishes a revision first and looks at the pins afterwards. Both
/// accesses are volatile, so one of the two sees the other: either the writer finds the pin, or the
/// reader finds the new revision and needs no version that is older.
final class Pins {

  private static final int CELLS = 16;

  /// Longs from one cell to the next: readers on different cores should not share a cache line.
  private static final int STRIDE = 8;

  private static final long FREE = 0;

  /// Each cell holds a pinned revision plus 1, or [#FREE].
  private final AtomicLongArray cells = new AtomicLongArray(CELLS * STRIDE);

  /// More cells, made when all of these are taken. The chain grows to the largest number of
  /// simultaneous readers.
  private final AtomicReference<@Nullable Pins> overflow = new AtomicReference<>();

  /// Pins this revision.
  ///
  /// @return the pin, for [#release]
  int pin(long revision) {
    int start = (int) ((Thread.currentThread().threadId() * 0x9e3779b9L) >>> 16);
    for (int i = 0; i < CELLS; i++) {
      int cell = ((start + i) & (CELLS - 1)) * STRIDE;
      if (cells.getPlain(cell) == FREE && cells.compareAndSet(cell, FREE, revision + 1)) {
        return cell;
      }
    }
    return CELLS * STRIDE + overflow().pin(revision);
  }

  void release(int pin) {
    if (pin < CELLS * STRIDE) {
      cells.setRelease(pin, FREE);
    } else {
      overflow().release(pin - CELLS * STRIDE);
    }
  }

  /// The oldest pinned revision, or `published` if none is older.
  long oldest(long published) {
    long oldest = published;
    for (Pins pins = this; pins != null; pins = pins.overflow.get()) {
      for (int i = 0; i < CELLS; i++) {
        long pinned = pins.cells.get(i * STRIDE);
        if (pinned != FREE) {
          oldest = Math.min(oldest, pinned - 1);
        }
      }
    }
    return oldest;
  }

  private Pins overflow() {
    if (overflow.get() == null) {
      overflow.compareAndSet(null, new Pins());
    }
    return Objects.requireNonNull(overflow.get());
  }
}

package dengine.kv.range;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Limits the work that a thread spends on the queries and scans of one lookup. Work is measured in
/// bytes copied, plus a fixed cost for each record visited.
///
/// The budget belongs to the thread, so that it also applies behind an application's wrapper of the
/// store.
public final class ReadBudget {

  /// The cost of visiting a record, in addition to the bytes that are copied from it.
  public static final int RECORD_BYTES = 320;

  /// The cost of a search in the history.
  public static final int SEEK_BYTES = 1024;

  /// Never runs out. Any thread may use it.
  public static final ReadBudget UNLIMITED = new ReadBudget(Long.MAX_VALUE);

  private static final ThreadLocal<@Nullable ReadBudget> CURRENT = new ThreadLocal<>();

  private final long maxBytes;
  private long spent;
  private boolean isExceeded;

  private ReadBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Runs a lookup, and abandons it if it exceeds a budget. It must have no side effects.
  ///
  /// @return the lookup's result; null if it was abandoned
  public static <T> @Nullable T within(long maxBytes, Supplier<T> lookup) {
    ReadBudget outer = CURRENT.get();
    ReadBudget budget = new ReadBudget(maxBytes);
    CURRENT.set(budget);
    try {
      T result = lookup.get();
      return budget.isExceeded ? null : result;
    } catch (RuntimeException failure) {
      // Not recognized by its type, because a wrapper of the store may have wrapped it.
      if (budget.isExceeded) {
        return null;
      }
      throw failure;
    } finally {
      CURRENT.set(outer);
    }
  }

  /// The budget of the calling thread; [#UNLIMITED] outside of [#within].
  public static ReadBudget current() {
    ReadBudget budget = CURRENT.get();
    return budget == null ? UNLIMITED : budget;
  }

  /// Accounts for one step, or abandons the lookup if earlier steps have used up the budget. The
  /// last step may therefore exceed it, so a single large value is never read twice.
  public void spend(long bytes) {
    if (maxBytes == Long.MAX_VALUE) {
      return;
    }
    if (spent > maxBytes) {
      isExceeded = true;
      throw new Exceeded();
    }
    spent += bytes;
  }

  private static final class Exceeded extends RuntimeException {
    private static final long serialVersionUID = 1;

    Exceeded() {
      super("the read exceeded its budget", null, false, false);
    }
  }
}

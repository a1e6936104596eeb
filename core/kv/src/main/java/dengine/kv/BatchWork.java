package dengine.kv;

import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.StateMachine.Batch;

/// The memory that the transactions of one batch take beyond their own bytes. A few bytes in the
/// log can read, rewrite or remove megabytes, and all of that is kept until the batch ends.
public final class BatchWork {

  private static final int MAX_BYTES = 4 << 20;

  private final long maxResponseBytes;
  private long bytes;

  /// A batch that has done nothing yet, on a node that has the whole heap.
  public BatchWork() {
    this(MemoryBudget.wholeHeap());
  }

  /// A batch that has done nothing yet, on a node with this budget.
  public BatchWork(MemoryBudget memory) {
    this.maxResponseBytes = MemoryShare.RESPONSE.of(memory);
  }

  /// The memory limit for the result of one transaction.
  long maxResponseBytes() {
    return maxResponseBytes;
  }

  void add(long more) {
    bytes += more;
  }

  /// The i-th entry is applied. Ends the batch there if it has taken enough.
  public void applied(Batch batch, int i) {
    if (bytes > MAX_BYTES) {
      batch.endAfter(i);
    }
  }
}

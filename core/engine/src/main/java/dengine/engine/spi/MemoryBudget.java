package dengine.engine.spi;

import org.jspecify.annotations.Nullable;

/// The memory that one node sizes itself for. The node derives its limits for data, queues and
/// buffers from the budget, as if it ran alone in a JVM with a heap of this size.
///
/// The default is the whole heap. When several nodes run in one JVM, give each a part:
///
/// ```java
/// MemoryBudget each = MemoryBudget.wholeHeap().dividedBy(3);
/// ```
///
/// A budget is an immutable size, not a pool: it reserves nothing, and a node does not borrow what
/// another leaves unused. A node's network buffers are limited to the same fraction of the JVM's
/// direct memory as its budget is of the heap, with a minimum of 32 MiB.
public final class MemoryBudget {

  /// Some limits have a fixed minimum, so a node would outgrow a smaller budget.
  private static final long MIN_BYTES = 64L << 20;

  /// Read once, because some garbage collectors report a maximum that varies.
  private static final MemoryBudget WHOLE_HEAP = new MemoryBudget(Runtime.getRuntime().maxMemory());

  private final long heapBytes;

  private MemoryBudget(long heapBytes) {
    this.heapBytes = heapBytes;
  }

  /// The JVM's maximum heap, as set with `-Xmx`.
  public static MemoryBudget wholeHeap() {
    return WHOLE_HEAP;
  }

  /// A part of the heap, which leaves the rest to the application.
  ///
  /// @param heapBytes from 64 MiB to the JVM's maximum heap
  /// @throws IllegalArgumentException if the size is outside that range
  public static MemoryBudget ofBytes(long heapBytes) {
    if (heapBytes < MIN_BYTES || heapBytes > WHOLE_HEAP.heapBytes) {
      throw new IllegalArgumentException(
          "memory budget = "
              + heapBytes
              + " bytes, permitted: "
              + MIN_BYTES
              + " (64 MiB) to "
              + WHOLE_HEAP.heapBytes
              + " (the JVM's maximum heap, -Xmx)");
    }
    return new MemoryBudget(heapBytes);
  }

  /// The budget for each of several nodes that share this one equally. Pass the result to every one
  /// of them.
  ///
  /// @param nodes how many nodes run at the same time, at least 1
  /// @throws IllegalArgumentException if `nodes` is less than 1, or so large that a node would get
  ///     less than 64 MiB
  public MemoryBudget dividedBy(int nodes) {
    long maxNodes = Math.max(1, heapBytes / MIN_BYTES);
    if (nodes < 1 || nodes > maxNodes) {
      throw new IllegalArgumentException(
          "nodes = "
              + nodes
              + ", permitted: 1 to "
              + maxNodes
              + " (the memory budget is "
              + this
              + ", and each node needs at least 64 MiB)");
    }
    return new MemoryBudget(heapBytes / nodes);
  }

  /// The size of this budget in bytes of heap.
  public long heapBytes() {
    return heapBytes;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MemoryBudget budget && budget.heapBytes == heapBytes;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(heapBytes);
  }

  @Override
  public String toString() {
    return (heapBytes >> 20) + " MiB";
  }
}

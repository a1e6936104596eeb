package dengine.kv;

import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.MemoryBudget;
import org.jetbrains.annotations.ApiStatus;

/// The memory limit for one response. It depends on the node's [MemoryBudget], so it differs
/// between nodes: it may decide what a caller is told, but never what a command does.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class AnswerMemory {

  /// The memory overhead of one entry's objects until the response is encoded, in bytes.
  ///
  /// @hidden
  public static final int ENTRY_BYTES = 320;

  /// The maximum size of one response on a node whose [MemoryBudget] is the whole heap. Each entry
  /// counts as its key, its value and [#ENTRY_BYTES].
  ///
  /// @deprecated ignores the node's budget; [KeyValueStore#memoryBudget] determines the real limit
  @Deprecated(since = "0.3.0")
  public static final long MOST = MemoryShare.RESPONSE.of(MemoryBudget.wholeHeap());

  private AnswerMemory() {}
}

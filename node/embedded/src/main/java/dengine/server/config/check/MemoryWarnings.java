package dengine.server.config.check;

import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.MemoryBudget;
import dengine.kv.Limits;
import dengine.kv.VersionHistory;
import dengine.kv.watch.WatchLimits;
import java.util.ArrayList;
import java.util.List;

/// Finds configured sizes that a node's memory cannot hold.
public final class MemoryWarnings {

  private static final String REMEDY =
      "; lower it, give the node more memory (-Xmx), or set storage.state_machine to rocksdb";

  private MemoryWarnings() {}

  /// The warnings for a node with the in-memory store.
  public static List<String> ofStore(
      Limits limits, VersionHistory.Bounds history, MemoryBudget budget) {
    List<String> warnings = new ArrayList<>();
    long quota = limits.maxDataBytes();
    if (quota > MemoryShare.maxDataBytes()) {
      warnings.add(
          "limits.max_data_size = %sMiB does not fit in a heap of %s, so the quota is %s MiB%s"
              .formatted(
                  quota >> 20, MemoryBudget.wholeHeap(), MemoryShare.maxDataBytes() >> 20, REMEDY));
    } else if (quota > MemoryShare.MAX_DATA.of(budget)) {
      warnings.add(
          "limits.max_data_size = %sMiB does not fit in the memory budget of %s%s"
              .formatted(quota >> 20, budget, REMEDY));
    }
    long maxHistory = MemoryShare.VERSION_HISTORY.of(budget) + MemoryShare.DATA.of(budget) / 2;
    if (history.bytes() > maxHistory
        && history.bytes() != VersionHistory.Bounds.DEFAULT.bytes()
        && history.bytes() != VersionHistory.Bounds.MANUAL.bytes()) {
      warnings.add(
          ("storage.history.max_size = %sMiB does not fit in %s of heap, so the history is"
                  + " compacted at %s MiB or less%s")
              .formatted(history.bytes() >> 20, budget, maxHistory >> 20, REMEDY));
    }
    return warnings;
  }

  /// The warnings for a node with either store.
  public static List<String> ofWatches(WatchLimits watch, MemoryBudget budget) {
    long queue = watch.historyBytes();
    return queue == WatchLimits.DEFAULT.historyBytes() || queue <= MemoryShare.DATA.of(budget)
        ? List.of()
        : List.of(
            ("raft.watch.event_queue_bytes = %sMiB is too large for %s of heap, so the node may"
                    + " run out of memory; lower it, or give the node more memory (-Xmx)")
                .formatted(queue >> 20, budget));
  }
}

package dengine.cli;

import dengine.engine.spi.MemoryBudget;
import dengine.server.config.ServerConfig;
import dengine.server.config.StateMachineKind;
import dengine.server.config.check.MemoryWarnings;
import dengine.server.config.check.PathMistakes;
import java.util.ArrayList;
import java.util.List;

/// Predicts the warnings of a server that has this command's user, working directory and heap.
final class LocalWarnings {

  private static final String SAME_HEAP = "if the node has this command's heap, ";

  private LocalWarnings() {}

  static List<String> of(ServerConfig config) {
    List<String> warnings = new ArrayList<>(config.warnings());
    MemoryBudget heap = MemoryBudget.wholeHeap();
    if (config.stateMachine() == StateMachineKind.MEMORY) {
      MemoryWarnings.ofStore(config.limits(), config.history(), heap)
          .forEach(warning -> warnings.add(SAME_HEAP + warning));
    }
    MemoryWarnings.ofWatches(config.watch(), heap)
        .forEach(warning -> warnings.add(SAME_HEAP + warning));
    config
        .backupDirectory()
        .flatMap(PathMistakes::unwritable)
        .ifPresent(reason -> warnings.add("backup.directory cannot be used: " + reason));
    return warnings;
  }
}

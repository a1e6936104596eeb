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

  /// The warnings that the settings alone cause.
  ///
  /// @param known the warnings of a running node, which are left out even if that node has its
  ///     values from another source
  static List<String> ofSettings(ServerConfig config, List<String> known) {
    return config.warnings().stream()
        .filter(warning -> known.stream().noneMatch(k -> k.endsWith(afterOrigin(config, warning))))
        .toList();
  }

  private static String afterOrigin(ServerConfig config, String warning) {
    return warning.substring(
        config.effective().stream()
            .map(setting -> setting.origin().toString())
            .filter(warning::startsWith)
            .mapToInt(String::length)
            .max()
            .orElse(0));
  }

  /// Like [#ofSettings], and also the warnings about the heap and the backup directory.
  static List<String> of(ServerConfig config, List<String> known) {
    MemoryBudget heap = MemoryBudget.wholeHeap();
    List<String> ofMemory = new ArrayList<>();
    if (config.stateMachine() == StateMachineKind.MEMORY) {
      ofMemory.addAll(MemoryWarnings.ofStore(config.limits(), config.history(), heap));
    }
    ofMemory.addAll(MemoryWarnings.ofWatches(config.watch(), heap));
    ofMemory.removeAll(known);
    List<String> warnings = new ArrayList<>(ofSettings(config, known));
    ofMemory.forEach(warning -> warnings.add(SAME_HEAP + warning));
    config
        .backupDirectory()
        .flatMap(PathMistakes::unwritable)
        .ifPresent(reason -> warnings.add("backup.directory cannot be used: " + reason));
    return warnings;
  }
}

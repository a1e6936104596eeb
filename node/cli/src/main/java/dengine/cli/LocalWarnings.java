package dengine.cli;

import dengine.engine.spi.MemoryBudget;
import dengine.server.config.ServerConfig;
import dengine.server.config.StateMachineKind;
import dengine.server.config.check.MemoryWarnings;
import dengine.server.config.check.PathMistakes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Predicts the warnings of a server that has this command's user, working directory and heap.
final class LocalWarnings {

  private static final String SAME_HEAP = "if the node has this command's heap, ";

  /// A warning about a setting begins with `ORIGIN: KEY = VALUE`.
  private static final Pattern SETTING = Pattern.compile(": ([a-z_.]+) = ");

  private LocalWarnings() {}

  /// The warnings that the settings alone cause.
  ///
  /// @param known the warnings of a running node. A setting that it warns about is left out, even
  ///     if the node has its value from another source or in another spelling
  static List<String> ofSettings(ServerConfig config, List<String> known) {
    List<String> subjects = known.stream().map(LocalWarnings::subject).toList();
    return config.warnings().stream()
        .filter(warning -> !subjects.contains(subject(warning)))
        .toList();
  }

  /// The key of a warning's setting or, for a warning about a whole file, the text after its path.
  /// The nodes of all releases send their warnings as text.
  private static String subject(String warning) {
    Matcher setting = SETTING.matcher(warning);
    return setting.find() ? setting.group(1) : warning.substring(warning.lastIndexOf(':') + 1);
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

package dengine.engine.file;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The outcome of erasing deleted data from a state machine's own files.
///
/// @param remaining one sentence for each place that may still hold such data
/// @param directory where the machine keeps its files; empty if it has none, or that is unknown
public record ErasedState(List<String> remaining, Optional<Path> directory) {
  /// The outcome for a machine without a known directory.
  public static ErasedState leaving(String... remaining) {
    return new ErasedState(List.of(remaining), Optional.empty());
  }
}

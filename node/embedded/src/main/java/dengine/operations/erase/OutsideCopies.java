package dengine.operations.erase;

import dengine.grpc.auth.AuditLog;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds what a node writes outside of its storage. Erasing only reports these files, because a
/// backup may be the last copy of other data, and an audit log must stay complete.
public final class OutsideCopies {
  private OutsideCopies() {}

  /// One sentence for each place that may hold deleted data.
  public static List<String> of(ServerConfig settings) {
    List<String> copies = new ArrayList<>();
    settings.backupDirectory().flatMap(OutsideCopies::backups).ifPresent(copies::add);
    if (AuditLog.isOn()) {
      String where = settings.auditFile().map(Path::toString).orElse("of the logger dengine.audit");
      copies.add("the audit log " + where + " may name deleted keys, but has no values");
    }
    return copies;
  }

  private static Optional<String> backups(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      List<String> names =
          files
              .map(file -> String.valueOf(file.getFileName()))
              .filter(name -> name.endsWith(".snap") || name.endsWith(".part"))
              .sorted()
              .toList();
      return names.isEmpty()
          ? Optional.empty()
          : Optional.of(
              "the backups in %s may hold deleted data (%d, up to %s)"
                  .formatted(directory, names.size(), names.getLast()));
    } catch (NoSuchFileException none) {
      return Optional.empty();
    } catch (IOException | UncheckedIOException e) {
      return Optional.of("the backups in " + directory + " cannot be listed: " + e);
    }
  }
}

package dengine.cli.dev;

import dengine.engine.file.PortableFiles;
import dengine.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The addresses of the user's running development cluster. `dengine dev` writes them to a small
/// file, so that commands in other terminals connect to it without options.
///
/// @param processId the process that runs the cluster; when it has exited, the file is stale
/// @param endpoints the addresses of its nodes
/// @param folder its data directory
public record DevEndpoints(long processId, List<String> endpoints, Path folder) {

  public DevEndpoints {
    endpoints = List.copyOf(endpoints);
  }

  /// The file: `dengine/dev` in `XDG_STATE_HOME`, by default `~/.local/state`.
  public static Path file(Map<String, String> environment) {
    String state = environment.getOrDefault("XDG_STATE_HOME", "");
    String home = environment.getOrDefault("HOME", environment.getOrDefault("USERPROFILE", "."));
    Path base = state.isBlank() ? Path.of(home, ".local", "state") : Path.of(state);
    return base.resolve("dengine").resolve("dev");
  }

  /// The running development cluster, if there is one.
  public static Optional<DevEndpoints> running(Map<String, String> environment) {
    return read(file(environment)).filter(DevEndpoints::isRunning);
  }

  /// Writes the file for this cluster, in place of any other.
  public void publish(Map<String, String> environment) throws IOException {
    Path file = file(environment);
    Files.createDirectories(file.toAbsolutePath().getParent());
    Path fresh = file.resolveSibling("dev." + processId);
    Files.writeString(fresh, processId + "\n" + String.join(",", endpoints) + "\n" + folder + "\n");
    PortableFiles.rename(fresh, file);
  }

  /// Whether these are addresses of its nodes.
  public boolean has(List<String> addresses) {
    return addresses.stream()
        .map(address -> address.replaceFirst("^localhost:", "127.0.0.1:"))
        .allMatch(endpoints::contains);
  }

  /// The files with which commands connect to it, if it speaks TLS.
  public Optional<TlsFiles> tls() {
    return DevCertificates.client(folder);
  }

  /// Removes the file, unless another cluster has replaced it since.
  ///
  /// @param before the cluster that had the file before this one; it gets it back if it still runs
  public void withdraw(Map<String, String> environment, Optional<DevEndpoints> before)
      throws IOException {
    Path file = file(environment);
    if (read(file).filter(now -> now.processId() == processId).isPresent()) {
      if (before.filter(DevEndpoints::isRunning).isPresent()) {
        before.get().publish(environment);
      } else {
        Files.deleteIfExists(file);
      }
    }
  }

  private boolean isRunning() {
    return ProcessHandle.of(processId).map(ProcessHandle::isAlive).orElse(false);
  }

  private static Optional<DevEndpoints> read(Path file) {
    try {
      List<String> lines = Files.readAllLines(file);
      return Optional.of(
          new DevEndpoints(
              Long.parseLong(lines.get(0)),
              List.of(lines.get(1).split(",")),
              Path.of(lines.get(2))));
    } catch (IOException | RuntimeException e) {
      // The file does not exist, or another program wrote it.
      return Optional.empty();
    }
  }
}

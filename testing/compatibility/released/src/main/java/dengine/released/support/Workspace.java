package dengine.released.support;

import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The directory of one check, and the servers that run in it. Not thread-safe.
///
/// Its processes see neither the user's environment nor the user's configuration files.
public final class Workspace implements AutoCloseable {

  /// The root of the checkout.
  public static final Path ROOT = Path.of(System.getProperty("dengine.root", "../../.."));

  /// The `dengine` command of this build.
  public static final Path LAUNCHER = ROOT.resolve("bin/dengine").toAbsolutePath();

  /// The JVM options that the manual requires if an application's node takes backups.
  public static final List<String> SAFE_COMPILER =
      List.of(
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-ReduceAllocationMerges");

  private final Path directory;
  private final List<Server> servers = new ArrayList<>();

  /// Creates the directory.
  public Workspace(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory.toAbsolutePath());
  }

  private record Server(ChildProcess process, Path log) {}

  /// The absolute path of a file in this directory.
  public Path path(String name) {
    return directory.resolve(name);
  }

  /// Makes a process run in this directory.
  public Launcher isolate(Launcher process) {
    return process
        .directory(directory)
        .clearEnvironment()
        .environment(
            Map.of(
                "HOME",
                directory.toString(),
                "LC_ALL",
                "C.UTF-8",
                "DENGINE_JAVA_HOME",
                System.getProperty("java.home"),
                "DENGINE_OPTS",
                "-Xmx400m -XX:TieredStopAtLevel=1"));
  }

  /// A `dengine` command. Its arguments are separated by spaces.
  public Launcher dengine(String arguments) {
    List<String> command = new ArrayList<>(List.of(LAUNCHER.toString()));
    command.addAll(List.of(arguments.trim().split(" +")));
    return isolate(Launcher.program(command));
  }

  /// Starts a `dengine` command that runs until it is stopped.
  public void start(String arguments) throws IOException {
    Path log = Files.createTempFile(directory, "server-", ".log");
    servers.add(new Server(dengine(arguments).logTo(log).start(), log));
  }

  /// Waits until every server has a leader.
  public void awaitServers() throws IOException {
    for (Server server : servers) {
      Waiting.await("a leader in " + server.log())
          .until(() -> !server.process().isAlive() || isServing(server));
      if (!isServing(server)) {
        throw new IllegalStateException("a server has exited: " + tail(server.log()));
      }
    }
  }

  /// Shuts all servers down gracefully.
  public void stopServers() {
    servers.forEach(server -> server.process().terminate());
    servers.forEach(server -> server.process().awaitExit());
    servers.clear();
  }

  /// Kills all servers with SIGKILL.
  public void killServers() {
    servers.forEach(server -> server.process().close());
    servers.clear();
  }

  /// Unpacks an archive into this directory.
  public void unpack(Path archive) {
    isolate(Launcher.program("tar", "-xzf", archive.toAbsolutePath().toString()))
        .run()
        .requireSuccess();
  }

  /// Packs files of this directory, without the diagnostic logs of RocksDB.
  public void pack(List<String> files, Path archive) throws IOException {
    Files.createDirectories(archive.getParent());
    List<String> tar = new ArrayList<>(List.of("tar", "--sparse", "--owner=0", "--group=0"));
    tar.addAll(List.of("--exclude=LOG*", "-I", "gzip -9n", "-cf"));
    tar.add(archive.toAbsolutePath().toString());
    tar.addAll(files);
    isolate(Launcher.program(tar)).run().requireSuccess();
  }

  /// The path of a log and its last lines, for an error message.
  public static String tail(Path log) throws IOException {
    List<String> lines = read(log).lines().toList();
    List<String> last = lines.subList(Math.max(0, lines.size() - 30), lines.size());
    return log + " ends with\n" + String.join("\n", last);
  }

  @Override
  public void close() {
    killServers();
  }

  /// The second text is that of `dengine dev`.
  private static boolean isServing(Server server) throws IOException {
    String log = read(server.log());
    return log.contains("event=leader ") || log.contains("Ctrl-C stops");
  }

  /// Unlike [Files#readString], this accepts a character that is only partly written.
  private static String read(Path log) throws IOException {
    return new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
  }
}

package dengine.bench.postgres;

import dengine.chaos.cluster.Await;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/// A PostgreSQL primary and two standbys on loopback. A commit waits until the primary and one
/// standby have synced it. Server 0 is the primary. The benchmark's thread owns this object.
final class PostgresServers implements AutoCloseable {

  /// The data fits into the buffers, checkpoints are rare, and replication survives a suspension.
  private static final String SETTINGS =
      """
      listen_addresses = '127.0.0.1'
      unix_socket_directories = ''
      synchronous_standby_names = 'ANY 1 (server1, server2)'
      shared_buffers = 1GB
      checkpoint_timeout = 1h
      max_wal_size = 4GB
      wal_keep_size = 1GB
      wal_receiver_timeout = 0
      wal_sender_timeout = 0
      """;

  /// PostgreSQL refuses to run as root, so root runs it as the user `nobody`.
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private static final int NOBODY = 65534;

  private final Path programs;
  private final Path directory;
  private final List<Integer> ports = Stream.generate(TestPorts::port).limit(3).toList();
  private final List<ChildProcess> servers = new ArrayList<>();

  /// Without a password, other users of the machine could run programs through the database.
  private final String password = UUID.randomUUID().toString();

  PostgresServers(Path programs, Path directory) {
    this.programs = programs.toAbsolutePath();
    this.directory = directory.toAbsolutePath();
  }

  void start() throws IOException {
    Files.createDirectory(directory);
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    giveToServers(directory);
    write("password", password);
    // With SCRAM, opening 64 connections would take much of a slot's lead-in.
    run("initdb", "--pgdata=server0", "--username=bench", "--auth=md5", "--pwfile=password");
    Files.writeString(
        directory.resolve("server0/postgresql.conf"), SETTINGS, StandardOpenOption.APPEND);
    launch(0);
    for (int standby = 1; standby < ports.size(); standby++) {
      run(
          "pg_basebackup",
          "--pgdata=server" + standby,
          "--write-recovery-conf",
          "--checkpoint=fast");
      launch(standby);
    }
    awaitStandbys();
    System.out.println("  " + sql(0, "SELECT version()"));
  }

  Processes processes() {
    return new Processes(List.copyOf(servers));
  }

  /// Waits until both standbys belong to the quorum, and have applied all commits.
  void awaitStandbys() {
    String query =
        "SELECT sync_state FROM pg_stat_replication WHERE replay_lsn >= '%s'"
            .formatted(sql(0, "SELECT pg_current_wal_flush_lsn()"));
    Await.await("PostgreSQL's standbys", Contender.PATIENCE)
        .until(() -> sql(0, query), "quorum\nquorum"::equals);
  }

  /// The primary's URL, which includes the password.
  String jdbcUrl() {
    return "jdbc:postgresql://127.0.0.1:%s/postgres?user=bench&sslmode=disable&password=%s"
        .formatted(ports.getFirst(), password);
  }

  /// Writes a file into the working directory of the programs.
  void write(String name, String text) throws IOException {
    giveToServers(Files.writeString(directory.resolve(name), text));
  }

  String sql(int server, String statement) {
    return run(
        "psql",
        "--no-psqlrc",
        "--no-align",
        "--tuples-only",
        "--port=" + ports.get(server),
        "--command=" + statement);
  }

  String run(String name, String... arguments) {
    return program(name, arguments).run().requireSuccess().output().strip();
  }

  /// One of PostgreSQL's programs. A client connects to the primary by default.
  Launcher program(String name, String... arguments) {
    Launcher launcher =
        Launcher.program(arguments)
            .through(programs.resolve(name).toString())
            .directory(directory)
            .clearEnvironment()
            .environment("PGHOST", "127.0.0.1")
            .environment("PGPORT", ports.getFirst().toString())
            .environment("PGDATABASE", "postgres")
            .environment("PGUSER", "bench")
            .environment("PGPASSWORD", password);
    return IS_ROOT
        ? launcher.through("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups")
        : launcher;
  }

  /// Unlike SIGKILL, SIGQUIT lets a server release its shared memory.
  @Override
  public void close() {
    processes().signal("CONT");
    for (ChildProcess server : servers) {
      try (server) {
        server.signal("QUIT");
        var _ = server.exitsWithin(Duration.ofSeconds(20));
      }
    }
  }

  private void launch(int server) {
    String name = "server" + server;
    ChildProcess process =
        program("postgres", "-D", name, "--port=" + ports.get(server), "--cluster_name=" + name)
            .start();
    servers.add(process);
    process.awaitLine("ready to accept");
  }

  private static void giveToServers(Path path) throws IOException {
    if (IS_ROOT) {
      Files.setAttribute(path, "unix:uid", NOBODY);
    }
  }
}

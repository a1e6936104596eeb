package dengine.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.Shell;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.fixtures.process.Launcher;
import dengine.kv.state.StateOutput;
import dengine.rocksdb.RocksOptions;
import dengine.rocksdb.RocksStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The commands for backups and data directories, with the files of a real node.
@Timeout(120)
final class FileCommandsTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path tempDir;
  private final Shell shell = new Shell();
  private Path data;
  private Path backup;

  @BeforeEach
  void aNodeThatRan() throws IOException {
    data = tempDir.resolve("data");
    backup = tempDir.resolve("backup.snapshot");
    try (EmbeddedEngine engine = EmbeddedEngine.start(data)) {
      engine.waitReady(LONG);
      engine.client().put("greeting", "hello");
      var _ = engine.admin().withDeadline(LONG).createSnapshot();
      try (OutputStream out = Files.newOutputStream(backup)) {
        var _ = engine.admin().saveSnapshot(out);
      }
      engine.client().put("after", "the snapshot");
    }
  }

  @Test
  void aSnapshotIsTakenAndSavedUnderItsNameOnceItIsWhole() throws IOException {
    Path file = tempDir.resolve("saved");
    shell.admin.file = Files.readAllBytes(backup);

    assertThat(shell.run("snapshot", "save", file.toString(), "-o", "json")).isZero();

    assertThat(shell.admin.asked).containsExactly("snapshot", "save");
    assertThat(shell.out).contains("\"index\":8");
    assertThat(file).hasSameBinaryContentAs(backup);
    assertThat(shell.run("snapshot", "save", file.toString())).isEqualTo(2);
    assertThat(shell.err).contains("exists; nothing was done");
    assertThat(shell.run("snapshot", "create")).isZero();
  }

  @Test
  void aSnapshotThatArrivesCorruptIsNotSaved() throws IOException {
    Path file = tempDir.resolve("saved");
    byte[] corrupt = Files.readAllBytes(backup);
    corrupt[corrupt.length / 2] ^= 1;
    shell.admin.file = corrupt;

    assertThat(shell.run("snapshot", "save", file.toString(), "--existing")).isEqualTo(74);

    assertThat(file).doesNotExist();
    assertThat(shell.err)
        .hasLineCount(1)
        .contains(
            "the received snapshot is corrupt at offset",
            "retry the command",
            "dengine log verify");
  }

  @Test
  void aFileIsVerifiedAndCorruptionIsReported() throws IOException {
    assertThat(shell.run("snapshot", "verify", backup.toString())).isZero();
    assertThat(shell.out)
        .contains("cluster_id", "index", "members")
        .containsPattern("keys +1\nverdict +ok");
    byte[] corrupt = Files.readAllBytes(backup);
    corrupt[corrupt.length / 2] ^= 1;
    Files.write(backup, corrupt);

    assertThat(shell.run("snapshot", "verify", backup.toString())).isEqualTo(74);

    assertThat(shell.err)
        .hasLineCount(1)
        .startsWith("dengine: backup " + backup + " is corrupt at offset ")
        .contains("Use another copy or an earlier backup", "dengine snapshot save")
        .doesNotContain("node");
  }

  @Test
  void aRestoreOfACorruptBackupLeavesNothingBehind() throws IOException {
    byte[] corrupt = Files.readAllBytes(backup);
    corrupt[corrupt.length / 2] ^= 1;
    Files.write(backup, corrupt);
    Path restored = tempDir.resolve("new").resolve("restored");

    assertThat(restore(restored)).isEqualTo(74);

    assertThat(shell.err).hasLineCount(1).contains("Use another copy or an earlier backup");
    assertThat(tempDir.resolve("new")).doesNotExist();
  }

  @Test
  void aRestoreIntoTheDirectoryOfANodeSaysWhatToDo() {
    assertThat(restore(data)).isEqualTo(74);

    assertThat(shell.err)
        .isEqualTo(
            "dengine: directory "
                + data
                + " holds the data of a node; nothing was restored: stop that node and move the"
                + " directory aside, or choose another --dir\n");
  }

  @Test
  void aRestoreIntoADirectoryWithoutANodeNamesTheConflictingFile() throws IOException {
    Files.createFile(tempDir.resolve("state"));

    assertThat(restore(tempDir)).isEqualTo(74);

    assertThat(shell.err).contains("it contains state");
  }

  @Test
  void aSnapshotThatWasCopiedWithoutItsPartsIsReportedAsSuch() throws IOException {
    Path copy = tempDir.resolve("copy.snap");
    try (var files = Files.list(data)) {
      Files.copy(
          files.filter(file -> file.toString().endsWith(".snap")).findFirst().orElseThrow(), copy);
    }

    assertThat(shell.run("snapshot", "verify", copy.toString())).isEqualTo(74);

    assertThat(shell.err).contains("is not a complete backup", "without part-");
  }

  @Test
  void aCorruptSnapshotInADataDirectoryIsReportedAsSuch() throws IOException {
    Path own;
    try (var files = Files.list(data)) {
      own = files.filter(file -> file.toString().endsWith(".snap")).findFirst().orElseThrow();
    }
    byte[] corrupt = Files.readAllBytes(own);
    corrupt[corrupt.length / 2] ^= 1;
    Files.write(own, corrupt);

    assertThat(shell.run("snapshot", "verify", own.toString())).isEqualTo(74);

    assertThat(shell.err).contains("corrupt data in " + own, "Keep a copy of the directory");
  }

  @Test
  void theCommandThatStartsTheNodeCanBePasted() throws Exception {
    Path restored = tempDir.resolve("it's new");
    shell.environment.put("DENGINE_COMMAND", "bin/dengine");

    assertThat(restore(restored)).isZero();

    String line =
        shell.out.lines().filter(l -> l.startsWith("start_with")).findFirst().orElseThrow();
    List<String> words = words(line.replaceFirst("start_with +", ""));
    assertThat(words).startsWith("bin/dengine", "server", "--dir", restored.toString());
    String[] config = words.subList(1, words.size()).toArray(String[]::new);
    config[0] = "config";
    assertThat(shell.run(config)).as(shell.err).isZero();
    assertThat(shell.out)
        .containsPattern("cluster.listen_address +\"127.0.0.1:9081\" +--listen")
        .containsPattern("cluster.cluster_id +\"[0-9a-f]+\"");
  }

  @Test
  void aNodeOfAMemberPatternKeepsItsSharedConfiguration() throws IOException {
    String settings =
        "cluster.member_pattern = '127.0.0.{ordinal}:9081'\ncluster.first_ordinal = 1";
    shell.environment.put(
        "DENGINE_CONFIG", Files.writeString(tempDir.resolve("shared.toml"), settings).toString());

    assertThat(restore(tempDir.resolve("new"))).isZero();

    assertThat(shell.out).contains("--config").doesNotContain("--initial-cluster", "--listen");
    assertThat(shell.err).contains("usual settings").doesNotContain("_id", "warning");
  }

  @Test
  void aDrillOverridesTheMemberPatternOfProduction() throws IOException {
    String settings = "cluster.member_pattern = 'app-{ordinal}.invalid:9081'";
    shell.environment.put(
        "DENGINE_CONFIG", Files.writeString(tempDir.resolve("shared.toml"), settings).toString());

    assertThat(restore(tempDir.resolve("new"))).isZero();

    assertThat(shell.out).contains("--config", "--initial-cluster");
    assertThat(shell.err).doesNotContain("ignoring the configuration");
  }

  @Test
  void theStartCommandKeepsTheConfigurationFile() throws IOException {
    Path file = tempDir.resolve("my node.toml");
    Files.writeString(file, "cluster.listen_address = '0.0.0.0:9081'");
    shell.environment.put("DENGINE_CONFIG", file.toString());

    assertThat(restore(tempDir.resolve("new"))).isZero();

    assertThat(shell.out).contains("server --config '" + file + "'").doesNotContain("--listen");
    assertThat(shell.err).contains("cluster.cluster_id=").doesNotContain("warning");
  }

  @Test
  void aStartCommandWithoutAConfigurationFileComesWithAWarning() {
    assertThat(restore(tempDir.resolve("new"))).isZero();

    assertThat(shell.err).contains("one node without TLS", "--config");
  }

  @Test
  void aTrialRestoreDoesNotListenOnTheConfiguredPort() throws IOException {
    Files.writeString(tempDir.resolve("d.toml"), "cluster.listen_address = '0.0.0.0:7000'");
    shell.environment.put("HOME", tempDir.toString());

    assertThat(restore(tempDir.resolve("new"), "--config=~/d.toml")).isZero();

    assertThat(shell.out).contains("--listen 127.0.0.1:9081");
  }

  @Test
  void aDrillGetsItsOwnBackupDirectory() throws IOException {
    Path file = Files.writeString(tempDir.resolve("d.toml"), "backup.directory = '/production'");
    assertThat(restore(tempDir.resolve("a"), "--config=" + file)).isZero();
    assertThat(shell.out).contains("backup.directory=" + tempDir.resolve("a/backups"));
    assertThat(shell.err).contains("instead of /production");
    String inside = "--set=backup.directory=" + tempDir.resolve("a/backups");
    assertThat(shell.run("config", "--dir=" + tempDir.resolve("a"), inside)).isZero();

    shell.environment.put("DENGINE__BACKUP__DIRECTORY", "/production");
    assertThat(restore(tempDir.resolve("b"))).isZero();
    assertThat(shell.out).contains("backup.directory=" + tempDir.resolve("b/backups"));
  }

  @Test
  void aRestoreAtTheConfiguredAddressKeepsTheBackupDirectory() {
    shell.environment.put("DENGINE__BACKUP__DIRECTORY", "/production");
    shell.environment.put("DENGINE__CLUSTER__INITIAL_CLUSTER", "1=a.test:1");
    String disk = "--dir=" + tempDir.resolve("new");

    assertThat(shell.run("snapshot", "restore", backup.toString(), disk, "--members=1=a.test:1"))
        .isZero();

    assertThat(shell.out + shell.err).doesNotContain("backup.directory");
  }

  @Test
  void aRestoreInPlaceKeepsTheBackupDirectory() {
    shell.environment.put("DENGINE__BACKUP__DIRECTORY", "/production");
    shell.environment.put("DENGINE__CLUSTER__DB_ROOT_DIR", tempDir.resolve("new").toString());

    assertThat(restore(tempDir.resolve("new"))).isZero();

    assertThat(shell.out + shell.err).doesNotContain("backup.directory");
  }

  @Test
  void anUnusableFileInTheEnvironmentDoesNotPreventARestore() {
    shell.environment.put("CONFIG_PATH", tempDir.resolve("missing.toml").toString());

    assertThat(restore(tempDir.resolve("new"))).isZero();

    assertThat(shell.err).contains("warning", "missing.toml");
  }

  @Test
  void anInvalidConfigurationIsRejectedBeforeAnythingIsRestored() {
    assertThat(restore(tempDir.resolve("new"), "--config=" + tempDir.resolve("missing.toml")))
        .isEqualTo(78);

    assertThat(shell.err).contains("missing.toml");
    assertThat(tempDir.resolve("new")).doesNotExist();
  }

  @Test
  void aRestoreWithoutAnAddressFollowsTheConfigurationAndIsNoDrill() throws IOException {
    String settings =
        "cluster.node_id = 2\ncluster.initial_cluster = '1=127.0.0.1:1,2=127.0.0.1:2'\n"
            + "backup.directory = '%s'".formatted(tempDir.resolve("backups"));
    Path file = Files.writeString(tempDir.resolve("node.toml"), settings);
    String target = "--dir=" + tempDir.resolve("new");

    assertThat(shell.run("snapshot", "restore", backup + "", target, "--config=" + file)).isZero();

    assertThat(shell.out).contains("--node-id 2").doesNotContain("--initial-cluster", "--set");
    assertThat(shell.err).doesNotContain("warning");
  }

  private int restore(Path directory, String... options) {
    var command =
        Stream.of(
            "snapshot",
            "restore",
            backup.toString(),
            "--dir",
            directory.toString(),
            "--members",
            "1=127.0.0.1:9081");
    return shell.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  /// Splits a command line like a shell.
  private static List<String> words(String line) {
    return Launcher.program("sh", "-c", "printf '%s\\n' " + line).run().requireSuccess().lines();
  }

  @Test
  void aBackupBecomesANewClusterWithTheSameData() {
    Path restored = tempDir.resolve("restored");

    assertThat(restore(restored)).isZero();

    assertThat(shell.out).contains("dengine server --dir");
    try (EmbeddedEngine engine = EmbeddedEngine.start(EngineConfig.of(restored))) {
      engine.waitReady(LONG);
      assertThat(engine.client().get("greeting")).isPresent();
      assertThat(engine.client().get("after")).isEmpty();
    }
  }

  @Test
  void aDirectoryIsInspectedAndVerified() {
    assertThat(shell.run("log", "inspect", data.toString(), "-o", "json")).isZero();
    assertThat(shell.out).contains("\"node_id\":1", "\"first_index\":1", "\"snapshots\":");
    assertThat(shell.run("log", "inspect", data.toString(), "--entries", "1", "--limit", "1"))
        .isZero();
    assertThat(shell.out).startsWith("INDEX  TERM").hasLineCount(2);
    assertThat(shell.run("log", "inspect", data.toString(), "--entries", "999")).isEqualTo(2);
    assertThat(shell.err).contains("--entries 999: the log has 1 to ");
    assertThat(shell.run("log", "inspect", data.toString(), "--entries", "0")).isEqualTo(2);
    for (String limit : List.of("0", "-5")) {
      assertThat(shell.run("log", "inspect", data.toString(), "--limit", limit)).isEqualTo(2);
      assertThat(shell.err).isEqualTo("dengine: --limit " + limit + ": permitted: 1 or more\n");
    }
    assertThat(shell.run("log", "inspect", data.toString(), "--limit", "2")).isZero();
    assertThat(shell.out).contains("node_id").containsPattern("\n\nINDEX +TERM.*\n.*\n.*\n$");
    assertThat(shell.run("log", "inspect", data.toString(), "-o", "json")).isZero();
    assertThat(shell.out).contains("\"entries\":[{\"index\":");
  }

  @Test
  void verifyingSaysWhatWasVerified() throws IOException {
    long snapshotBytes;
    try (Stream<Path> files = Files.list(data)) {
      snapshotBytes =
          files
              .filter(file -> file.toString().endsWith(".snap") || file.toString().endsWith(".dat"))
              .mapToLong(file -> file.toFile().length())
              .sum();
    }

    assertThat(shell.run("log", "verify", data.toString())).isZero();
    assertThat(shell.out)
        .containsPattern("verdict +intact")
        .containsPattern("log_files +1")
        .containsPattern("log_bytes +[1-9]")
        .containsPattern("entries +[1-9]")
        .containsPattern("first_index +1")
        .containsPattern("last_index +[1-9]")
        .containsPattern("torn_end +none")
        .containsPattern("snapshots +1")
        .containsPattern("snapshot_bytes +" + snapshotBytes)
        .doesNotContain("members");

    Path log;
    try (var files = Files.list(data)) {
      log =
          files.filter(file -> file.toString().endsWith(".seg")).sorted().findFirst().orElseThrow();
    }
    byte[] bytes = Files.readAllBytes(log);
    bytes[200] ^= 1;
    Files.write(log, bytes);
    assertThat(shell.run("log", "verify", data.toString())).isEqualTo(74);
    assertThat(shell.out).isEmpty();
    assertThat(shell.err).contains("corrupt data in " + log + " at offset ");
  }

  @Test
  void verifyingChecksTheRocksDbState() throws IOException {
    Path state = data.resolve("state");
    try (RocksStore store = RocksStore.open(RocksOptions.of(state))) {
      ByteArrayOutputStream empty = new ByteArrayOutputStream();
      new StateOutput(empty, 7, 0, List.of()).finish();
      store.restore(new ByteArrayInputStream(empty.toByteArray()), 7, 0);
    }
    assertThat(shell.run("log", "verify", data.toString())).isZero();
    assertThat(shell.out).containsPattern("state_index +7");

    Path table;
    try (var files = Files.walk(state)) {
      table = files.filter(file -> file.toString().endsWith(".sst")).findFirst().orElseThrow();
    }
    byte[] bytes = Files.readAllBytes(table);
    bytes[10] ^= 1;
    Files.write(table, bytes);

    assertThat(shell.run("log", "verify", data.toString())).isEqualTo(74);
    assertThat(shell.err).contains("Corruption").contains(table.toString());
  }

  @Test
  void anIncompleteTailIsReportedButIsNotCorruption() throws IOException {
    Path log;
    try (var files = Files.list(data)) {
      log =
          files.filter(file -> file.toString().endsWith(".seg")).sorted().findFirst().orElseThrow();
    }
    byte[] bytes = Files.readAllBytes(log);
    int end = bytes.length - (64 << 10); // the marks are at the very end of the file
    while (bytes[end - 1] == 0) {
      end--;
    }
    Arrays.fill(bytes, end + 64, end + 128, (byte) 0x55); // of a batch whose beginning never came
    Files.write(log, bytes);

    assertThat(shell.run("log", "verify", data.toString())).isZero();

    assertThat(shell.out)
        .containsPattern("torn_end +\\d+ bytes from offset \\d+ of " + log + ": never synced");
  }

  @Test
  void recoveryOnlyShowsTheDataUntilTheLossIsAccepted() {
    Path target = tempDir.resolve("recovered");
    String[] command = {
      "recover", "--dir", data.toString(), "--to", target.toString(), "--address", "127.0.0.1:9081"
    };
    assertThat(shell.run(command)).isEqualTo(1);
    assertThat(shell.out).contains("last_index");
    assertThat(shell.err).contains("nothing was changed", "--accept-data-loss");
    assertThat(target).doesNotExist();

    String[] accepted = Arrays.copyOf(command, command.length + 1);
    accepted[command.length] = "--accept-data-loss";
    assertThat(shell.run(accepted)).isZero();

    assertThat(shell.out).contains("new_cluster_id", "start_with");
    long cluster =
        Long.parseUnsignedLong(
            shell
                .out
                .lines()
                .filter(l -> l.startsWith("new_cluster_id"))
                .findFirst()
                .orElseThrow()
                .replaceAll(".* ", ""),
            16);
    try (EmbeddedEngine engine =
        EmbeddedEngine.start(EngineConfig.of(target).withClusterId(cluster))) {
      engine.waitReady(LONG);
      assertThat(engine.client().get("after")).isPresent();
    }
    assertThat(shell.run("log", "inspect", data.toString())).isEqualTo(74);
    assertThat(shell.err).contains("was recovered into " + target);
  }
}

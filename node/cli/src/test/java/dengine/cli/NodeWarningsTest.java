package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.cli.context.GrpcConnector;
import dengine.embedded.EmbeddedEngine;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.TestPorts;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What `status` and `doctor` say about the settings and backups of a real node.
@Tag("slow")
final class NodeWarningsTest {
  private static final Duration LONG = Duration.ofSeconds(90);

  @TempDir Path directory;
  private final Shell shell = new Shell();
  private final String address = "127.0.0.1:" + TestPorts.port();

  @Test
  void aFailureIsShownUntilABackupSucceeds() throws IOException {
    Path backups = Files.createFile(directory.resolve("copies"));
    var config = config().set("backup.directory", backups.toString()).set("backup.interval", "2s");
    try (var _ = StandaloneEngine.start(config.build())) {
      await().atMost(LONG).until(() -> status("table").contains("the backup failed"));
      assertThat(doctor())
          .containsPattern("backup +warning .*copies is not a directory.*no backup yet")
          .containsPattern("config +warning +limits.max_data_size");

      Files.delete(backups);

      await().atMost(LONG).until(() -> status("json").contains("\"problem\":null"));
      assertThat(status("table")).contains("Node 1: last backup ", backups + "/dengine-");
    }
  }

  @Test
  void theArchiveIsShownWithItsFailureOrItsAge() throws IOException {
    Path backups = Files.createFile(directory.resolve("copies"));
    var config =
        config()
            .set("backup.directory", backups.toString())
            .set("backup.interval", "2s")
            .set("backup.continuous", "true");
    try (var server = StandaloneEngine.start(config.build())) {
      await().atMost(LONG).until(() -> status("table").contains("archiving failed: " + backups));
      assertThat(status("json")).contains("\"continues_backup\":false");
      assertThat(server.scrapeMetrics())
          .containsPattern("archive_failures_total\\S+ [1-9]")
          .containsPattern("archive_age_seconds\\S+ [0.]*[1-9]");

      Files.delete(backups);

      await()
          .atMost(LONG)
          .until(
              () ->
                  status("json").matches("(?s).*\"continues_backup\":true[^}]*\"failure\":null.*"));
      assertThat(status("table")).contains("Node 1: archived up to ", backups + "/log-node1-");
    }
  }

  @Test
  void afterTheArchiveIsDeletedTheReportedBackupAndMomentCanBeReplayed() throws IOException {
    var config =
        config()
            .set("backup.directory", directory.resolve("copies").toString())
            .set("backup.continuous", "true");
    try (var server = StandaloneEngine.start(config.build())) {
      await().atMost(LONG).until(() -> status("json").contains("\"continues_backup\":true"));
      server.engine().client().withDeadline(LONG).put("k", "before");

      PortableFiles.deleteTree(Path.of(field("directory")));

      await().atMost(LONG).until(() -> field("last_file").endsWith("-gap.snap"));
      server.engine().client().withDeadline(LONG).put("k", "after");
      await().atMost(LONG).until(() -> !field("unbroken_since").isEmpty());
      String backup = field("last_file");
      for (String moment : new String[] {field("unbroken_since"), "latest"}) {
        Path output = directory.resolve(moment.substring(0, 4) + ".snap");
        shell.run("snapshot", "replay", backup, "--until", moment, output.toString());
        assertThat(output).as(shell.err).exists();
      }
      await().atMost(LONG).until(() -> changes(backup).contains("after"));
      assertThat(status("table"))
          .contains(
              "files of the archive were found deleted or moved at ",
              "Node 1: oldest moment that can be restored: " + field("oldest_moment"));
    }
  }

  private String changes(String backup) {
    shell.run("snapshot", "changes", backup);
    return shell.out;
  }

  /// A string in the status; empty if it is null.
  private String field(String name) {
    Matcher value = Pattern.compile("\"" + name + "\":\"([^\"]*)").matcher(status("json"));
    return value.find() ? value.group(1) : "";
  }

  @Test
  void doctorRepeatsTheWarningsOfAnEmbeddedNode() {
    var config =
        config().set("storage.history.max_size", "900GiB").set("cluster.join_timeout", "300");
    try (var _ = EmbeddedEngine.builder(config.build()).start()) {
      assertThat(doctor()).contains("max_data_size =", "history.max_size =", "join_timeout =");
    }
  }

  @Test
  void doctorShowsAWarningOnceIfItHasTheSettingsOfTheNode() throws IOException {
    Path file = directory.resolve("d.toml");
    Files.writeString(file, "limits.max_data_size = '9000GiB'\ncluster.join_timeout = '300'");
    try (var _ =
        EmbeddedEngine.builder(config().set("cluster.join_timeout", "300").build()).start()) {
      shell.run("doctor", "-c", file.toString(), "-d", directory.toString(), "--listen", address);

      assertThat(shell.out).containsOnlyOnce("max_data_size =").containsOnlyOnce("join_timeout =");
    }
  }

  private ServerConfigBuilder config() {
    shell.connector = new GrpcConnector();
    return ServerConfig.builder()
        .set("cluster.db_root_dir", directory.resolve("data").toString())
        .set("cluster.listen_address", address)
        .set("limits.max_data_size", "9000GiB");
  }

  private String status(String format) {
    shell.run("status", "--endpoints", address, "-t", "60s", "-o", format);
    return shell.out + shell.err;
  }

  private String doctor() {
    shell.run("doctor", "--dir", directory.toString(), "--listen", address);
    return shell.out;
  }
}

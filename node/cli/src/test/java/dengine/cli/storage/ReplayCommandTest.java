package dengine.cli.storage;

import static dengine.cli.storage.ArchivedNode.put;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.cli.CommandProcess;
import dengine.cli.Shell;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.process.ChildProcess;
import dengine.kv.rows.RowSpace;
import dengine.kv.state.StateOutput;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplayCommandTest {

  @TempDir Path backups;
  @TempDir Path results;

  private final Shell shell = new Shell();
  private ArchivedNode node;
  private Path middle;
  private Path newest;
  private Path result;

  @BeforeEach
  void archiveFourRevisions() throws IOException {
    node = new ArchivedNode(backups);
    node.add(5, put("k", "2"), put("k", "3"));
    middle = node.add(10, put("k", "4"));
    newest = node.add(15, put("k", "5"));
    result = results.resolve("moment.snap");
  }

  private int replay(Path backup, String until, String... more) {
    var words =
        Stream.of(
            "snapshot",
            "replay",
            backup + "",
            result + "",
            "--until",
            until,
            "--zone=Europe/Berlin",
            "-o=json");
    return shell.run(Stream.concat(words, Stream.of(more)).toArray(String[]::new));
  }

  private void assertValue(String expected) throws IOException {
    assertThat(results.toFile().list()).as(shell.err).containsExactly("moment.snap");
    assertThat(ArchivedNode.restore(result).value(Bytes.of("k"))).asString().isEqualTo(expected);
    Files.delete(result);
  }

  private String verify() {
    assertThat(shell.run("snapshot", "verify", node.backup.toString(), "-o=json")).isZero();
    return shell.out;
  }

  @ParameterizedTest
  @CsvSource({"latest, 5, 15", "2, 2, 05", "2025-01-03 15:00:06, 3, 05", "20250103T140010Z, 4, 10"})
  void aReplayStopsAtItsTarget(String until, String revision, String second) throws IOException {
    assertThat(replay(node.backup, until)).as(shell.err).isZero();

    assertThat(shell.out)
        .contains("\"revision\":" + revision, "T15:00:" + second + ".000+01:00", "Europe/Berlin");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(result)))
        .isEqualTo("rw-------");
    assertValue(revision);
  }

  @Test
  void aBackupWithoutAStateIsNeitherApprovedNorRestored() {
    ArchivedNode.writeBackup(result, ArchivedNode.CLUSTER, 5, _ -> {});
    String data = results.resolve("data").toString();

    assertThat(shell.run("snapshot", "verify", result.toString())).isEqualTo(74);
    assertThat(shell.err).contains("a header but no data");
    assertThat(shell.run("snapshot", "restore", result + "", "--dir", data, "--members=1=a:1"))
        .isEqualTo(74);
    assertThat(shell.err).contains("a header but no data");
  }

  @Test
  void aStateOfAnotherRevisionIsNotApproved() {
    ArchivedNode.writeBackup(
        result, ArchivedNode.CLUSTER, 5, out -> new StateOutput(out, 4, 0, List.of()).finish());

    assertThat(shell.run("snapshot", "verify", result.toString())).isEqualTo(74);
    assertThat(shell.err).contains("revision 4 instead of 5");
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 3"})
  void theRecordsOfServicesDoNotCountAsKeys(boolean hasServices, int keys) {
    ArchivedNode.writeBackup(
        result,
        ArchivedNode.CLUSTER,
        5,
        out -> {
          var state = new StateOutput(out, 5, 0, List.of());
          byte[] marker = RowSpace.MARKER.unsafeArray();
          byte[] head = RowSpace.prefix("shop");
          long deadline = hasServices ? RowSpace.MARKER_DEADLINE : 0;
          state.add(new byte[] {'k'}, 0, 1, 0, 2, 2, 1, 0);
          state.add(marker, 0, marker.length, 0, 3, 3, 1, deadline);
          state.add(head, 0, head.length, 0, 3, 3, 1, 0);
          state.finish();
        });

    assertThat(shell.run("snapshot", "verify", result.toString(), "-o=json")).isZero();
    assertThat(shell.out).contains("\"keys\":" + keys);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRefusalNamesMomentsThatCanBePasted(boolean missing) throws IOException {
    Files.write(middle, new byte[(int) Files.size(middle)]);
    if (missing) {
      Files.delete(middle);
    }

    assertThat(replay(node.backup, "latest")).isEqualTo(74);

    assertThat(results).isEmptyDirectory();
    var moments = Pattern.compile("--until ([^ )\n]+)").matcher(shell.err).results().toList();
    assertThat(moments).hasSize(2);
    for (var moment : moments) {
      assertThat(replay(node.backup, moment.group(1))).as(shell.err).isZero();
      assertValue("3");
    }
    assertThat(shell.run("snapshot", "verify", node.backup.toString(), "-o=json")).isEqualTo(74);
    assertThat(shell.out).contains("\"reaches_revision\":3", "archive_problem", "unusable archive");
    assertThat(shell.err).contains("The backup itself is intact");
  }

  @Test
  void anUnfinishedCopyWorksUpToItsLastCompleteFile() throws IOException {
    Files.write(newest, Arrays.copyOf(Files.readAllBytes(newest), 20));

    assertThat(replay(node.backup, "latest")).isZero();

    assertThat(shell.err).contains("incomplete copy");
    assertValue("4");
    assertThat(verify()).contains("\"verdict\":\"ok\"");
  }

  @Test
  void aRestoreNamesTheArchivedWritesThatItLacks() {
    assertThat(shell.run("snapshot", "restore", node.backup + "", "--dir=" + results + "/old"))
        .isZero();
    assertThat(shell.err).contains("snapshot replay " + node.backup + " --until latest");

    assertThat(replay(node.backup, "latest")).isZero();
    assertThat(shell.run("snapshot", "restore", result + "", "--dir=" + results + "/new")).isZero();
    assertThat(shell.err).doesNotContain("later writes");
  }

  @Test
  void verifyFailsIfTheNamedArchiveIsEmpty() {
    assertThat(shell.run("snapshot", "verify", node.backup + "", "--archive", results + ""))
        .isEqualTo(74);
  }

  @Test
  void aRevisionOfARestoredClusterIsNotTakenForAnEpochTime() throws IOException {
    long revision = 1_735_912_800_000_000L;
    Path restored = node.backupAt(1);
    ArchivedNode.writeBackup(restored, ArchivedNode.CLUSTER, revision);

    assertThat(replay(restored, Long.toString(revision + 1))).isEqualTo(74);

    assertThat(shell.err).contains("--until " + revision).doesNotContain("epoch");
  }

  @Test
  void verifyShowsTheReachOnlyIfThereIsAnArchive() throws IOException {
    assertThat(verify())
        .endsWith("\"reaches_revision\":5,\"reaches_time\":\"2025-01-03T14:00:15Z\"}\n");

    PortableFiles.deleteTree(node.archive.path());

    assertThat(verify()).endsWith("\"verdict\":\"ok\"}\n");
    assertThat(shell.err).isEmpty();
    assertThat(replay(node.backup, "latest")).isEqualTo(74);
    assertThat(shell.err).contains("backup.continuous");
  }

  @Test
  void anExistingFileIsNotOverwritten() throws IOException {
    byte[] before = Files.readAllBytes(node.backup);
    result = node.backup;

    assertThat(replay(node.backup, "latest")).isEqualTo(2);

    assertThat(node.backup).hasBinaryContent(before);
  }

  @Test
  void theWrongBackupOrADirectoryLeadsToTheRightOne() throws IOException {
    assertThat(replay(node.backup, "4")).isZero();
    Path later = Files.move(result, node.backupAt(10));

    for (Path wrong : List.of(later, backups)) {
      for (String until : List.of("3", "2025-01-03 15:00:06")) {
        assertThat(replay(wrong, until)).isEqualTo(74);
        assertThat(shell.err).contains("can be reached from " + node.backup);
      }
    }
    Files.delete(middle);
    assertThat(replay(node.backup, "latest")).isEqualTo(74);
    assertThat(shell.err).contains("can be reached from " + later);
  }

  @Test
  void aRenamedBackupNeedsTheArchiveButALinkDoesNot() throws IOException {
    Path renamed = Files.copy(node.backup, backups.resolve("monday.snap"));

    assertThat(replay(renamed, "4")).isEqualTo(74);
    assertThat(shell.err).contains("--archive " + node.archive.path());
    assertThat(replay(renamed, "4", "--archive=" + backups)).isEqualTo(2);
    assertThat(shell.err).contains("--archive " + node.archive.path());
    assertThat(replay(renamed, "4", "--archive=" + node.archive.path())).isZero();
    assertValue("4");
    assertThat(replay(Files.createSymbolicLink(backups.resolve("link"), node.backup), "3"))
        .isZero();
    assertValue("3");
  }

  @Test
  void backupsPassThroughPipes() throws IOException {
    shell.input = Files.readAllBytes(node.backup);

    assertThat(
            shell.run(
                "snapshot", "replay", "-", "-", "--until=4", "--archive=" + node.archive.path()))
        .isZero();

    Files.write(result, shell.outBytes);
    assertValue("4");
  }

  @ParameterizedTest
  @CsvSource({
    "20250103, 2, is a date",
    "1735912805, 2, 15:00:05.000+01:00",
    "1735912805250, 2, 15:00:05.250+01:00",
    "999999999999999999, 74, --until 5"
  })
  void aNumberBeyondTheArchiveIsExplained(String until, int code, String advice) {
    assertThat(replay(node.backup, until)).isEqualTo(code);
    assertThat(shell.err).contains(advice);
  }

  @Test
  void aBackupAfterItsArchiveReachesItselfAndIsRecommended() throws IOException {
    Path later = node.backupAt(30);
    ArchivedNode.writeBackup(later, ArchivedNode.CLUSTER, 9);

    assertThat(replay(node.backup, "4")).isZero();
    assertThat(shell.err).doesNotContain("warning", "later than");
    assertValue("4");
    assertThat(replay(node.backup, "latest")).isZero();
    assertThat(shell.err).contains(later + " goes up to revision 9");
    assertValue("5");
    assertThat(shell.run("snapshot", "verify", later.toString())).isZero();
    assertThat(shell.err).contains("only its own revision").doesNotContain("warning");
    assertThat(replay(later, "latest")).isZero();
    assertThat(shell.err).contains("only its own revision").doesNotContain("warning");
  }

  @Test
  void anEmptyArchiveFailsAReplayButNotAVerification() throws IOException {
    PortableFiles.deleteTree(node.archive.path());
    Files.createDirectory(node.archive.path());

    assertThat(verify()).doesNotContain("archive");
    assertThat(shell.err).isEmpty();
    assertThat(replay(node.backup, "latest")).isEqualTo(74);
  }

  @Test
  void aLongerArchiveAndAnotherClusterCauseWarnings() throws IOException {
    Path other = Files.createDirectory(backups.resolve("log-node2-00000000000000cd"));
    Files.move(newest, other.resolve(newest.getFileName()));
    ArchivedNode.writeBackup(backups.resolve("old.snap"), ArchivedNode.CLUSTER + 1, 900);
    Files.writeString(backups.resolve("junk.snap"), "junk");

    assertThat(replay(node.backup, "latest")).isZero();

    assertThat(shell.err)
        .contains(other + " goes up to revision 5", "old.snap is of another cluster");
  }

  @Test
  void aRefusalNamesTheBackupOfARestoredCluster() throws IOException {
    ArchivedNode.writeBackup(backups.resolve("restored.snap"), ArchivedNode.CLUSTER + 1, 900);

    assertThat(replay(node.backup, "2025-01-03 15:30")).isEqualTo(74);

    assertThat(shell.err).contains("restored.snap is of another cluster", "closest earlier moment");
  }

  @Test
  void undatedRevisionsAreExplained() throws IOException {
    node.add(3600, put("k", "6"), put("k", "7"));

    assertThat(replay(node.backup, "2025-01-03 15:30")).isEqualTo(74);
    assertThat(shell.err).contains("closest earlier moment");
    node.publish(3601, List.of(), put("k", "8"));
    assertThat(replay(node.backup, "8")).isZero();
    assertThat(shell.err).contains("revision 8 is later than 2025-01-03T16:00:00");
  }

  /// The archive is small, but its 200 MiB of data exceed the heap.
  private ChildProcess startLargeReplay() throws IOException {
    String value = "v".repeat(1 << 16);
    for (int second = 20; second < 70; second++) {
      String prefix = second + "/";
      node.add(
          second,
          IntStream.range(0, 64).mapToObj(i -> put(prefix + i, value)).toArray(byte[][]::new));
    }
    return CommandProcess.start(
        backups,
        List.of("-Xmx96m"),
        "snapshot",
        "replay",
        node.backup + "",
        result + "",
        "--until=latest");
  }

  @Test
  @Tag("slow")
  void dataThatOutgrowsTheHeapMovesToDisk() throws IOException {
    try (ChildProcess process = startLargeReplay()) {
      assertThat(process.awaitExit()).as("%s", process.awaitOutput()).isZero();
    }

    assertThat(shell.run("snapshot", "verify", result.toString(), "-o=json")).isZero();
    assertThat(shell.out).contains("\"keys\":3201");
    assertThat(results.toFile().list()).containsExactly("moment.snap");
  }

  @Test
  @Tag("slow")
  void scratchSpaceIsPrivateAndDeletedAfterASignal() throws IOException {
    try (ChildProcess process = startLargeReplay()) {
      File[] scratch =
          Awaitility.await()
              .atMost(Duration.ofMinutes(2))
              .until(
                  () -> results.toFile().listFiles(File::isDirectory), found -> found.length > 0);
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(scratch[0].toPath())))
          .isEqualTo("rwx------");

      process.signal("TERM");

      assertThat(process.awaitExit()).as("%s", process.awaitOutput()).isEqualTo(130);
    }
    assertThat(results).isEmptyDirectory();
  }
}

package dengine.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.SnapshotFailedException;
import dengine.cli.Shell;
import dengine.cli.context.ExitCode;
import dengine.embedded.EmbeddedEngine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `snapshot create` and `save` against a fake cluster, and the files that they leave.
final class SnapshotSaveTest {

  @TempDir Path directory;
  private final Shell shell = new Shell();
  private Path file;

  @BeforeEach
  void aClusterWithASnapshot() throws IOException {
    file = directory.resolve("backup");
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory.resolve("data"))) {
      engine.waitReady(Duration.ofSeconds(30));
      engine.client().put("greeting", "hello");
      var _ = engine.admin().withDeadline(Duration.ofSeconds(30)).createSnapshot();
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      var _ = engine.admin().saveSnapshot(out);
      shell.admin.file = out.toByteArray();
    }
  }

  private int save(String... options) {
    String[] all = new String[options.length + 3];
    System.arraycopy(new String[] {"snapshot", "save", file.toString()}, 0, all, 0, 3);
    System.arraycopy(options, 0, all, 3, options.length);
    return shell.run(all);
  }

  private void interruptSaves(int count) {
    AtomicInteger left = new AtomicInteger(count);
    shell.admin.duringSave =
        () -> {
          if (left.getAndDecrement() > 0) {
            throw new SnapshotFailedException(
                "the snapshot download failed after some bytes: gone");
          }
        };
  }

  private List<Path> backups() throws IOException {
    try (var all = Files.list(directory)) {
      return all.filter(it -> it.getFileName().toString().startsWith("backup")).toList();
    }
  }

  @Test
  void backupsCanBePiped(@TempDir Path temporary) {
    shell.environment.put("TMPDIR", temporary.toString());
    interruptSaves(1);

    assertThat(shell.run("snapshot", "save", "-")).as(shell.err).isZero();
    assertThat(shell.outBytes).isEqualTo(shell.admin.file);
    shell.input = shell.outBytes;
    assertThat(shell.run("snapshot", "verify", "-")).as(shell.err).isZero();
    assertThat(
            shell.run(
                "snapshot",
                "restore",
                "-",
                "--dir",
                file.toString(),
                "--members",
                "1=127.0.0.1:9081"))
        .as(shell.err)
        .isZero();
    assertThat(file).isNotEmptyDirectory();

    shell.input[shell.input.length / 2] ^= 1;
    assertThat(shell.run("snapshot", "verify", "-")).isEqualTo(74);
    assertThat(shell.err).contains("standard input").doesNotContain(temporary.toString());
    assertThat(temporary).isEmptyDirectory();
  }

  @Test
  @Tag("medium")
  void aTransferThatFreezesEndsAtTheTimeoutOfTheCommand() {
    shell.admin.duringSave =
        () -> {
          assertThat(shell.adminClosed).succeedsWithin(Duration.ofSeconds(50));
          throw new SnapshotFailedException("the connection was closed");
        };

    int code =
        shell.run("snapshot", "save", directory.resolve("frozen").toString(), "--timeout=2s");

    assertThat(code).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(shell.err).contains("not saved within --timeout");
    assertThat(directory.resolve("frozen")).doesNotExist();
  }

  @Test
  void takingASnapshotHasNoTimeLimitWithoutATimeout() {
    assertThat(shell.run("snapshot", "create")).isZero();
    assertThat(shell.admin.deadlines).contains(Duration.ofDays(1));
    shell.admin.deadlines.clear();

    assertThat(shell.run("snapshot", "create", "--timeout", "1h")).isZero();

    assertThat(shell.admin.deadlines)
        .hasSize(2)
        .allSatisfy(
            left -> assertThat(left).isBetween(Duration.ofMinutes(50), Duration.ofHours(1)));
  }

  @Test
  void aBackupIsReadableByItsOwnerOnlyAndNothingElseIsLeft() throws IOException {
    assertThat(save()).isZero();

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(backups()).containsExactly(file);
  }

  @Test
  void aSnapshotFromANonLeaderIsRejected() throws IOException {
    shell.admin.snapshotNode = 3;

    assertThat(shell.run("snapshot", "create")).isEqualTo(5);
    assertThat(shell.err).contains("by node 3, which is not the leader (node 1 is", "--any-node");
    assertThat(save()).isEqualTo(5);
    assertThat(save("--existing")).isEqualTo(5);
    assertThat(backups()).isEmpty();

    assertThat(shell.run("snapshot", "create", "--any-node")).isZero();
    assertThat(save("--any-node")).isZero();
  }

  @Test
  void aSnapshotOlderThanTheStateOfTheMajorityIsRejected() throws IOException {
    for (int revision = 1; revision <= 9; revision++) {
      var _ = shell.store.put(Bytes.of("k"), Bytes.of("v"));
    }

    assertThat(save()).isEqualTo(5);

    assertThat(shell.err).contains("at index 8, but the cluster is at 9 or later");
    assertThat(backups()).isEmpty();
  }

  @Test
  void withoutAMajorityOnlyAnyNodeTakesASnapshot() {
    shell.store.failure = new ClusterUnavailableException("no leader");

    assertThat(save()).isEqualTo(5);
    assertThat(shell.admin.asked).isEmpty();
    assertThat(shell.err).hasLineCount(1).contains("(no leader); --any-node accepts", "tried");

    assertThat(save("--any-node")).isZero();
  }

  @Test
  void anInterruptedSaveStartsAgain() {
    interruptSaves(2);

    assertThat(save()).isZero();

    assertThat(shell.admin.asked).containsExactly("snapshot", "save", "save", "save");
    assertThat(shell.err).contains("download failed after", "retrying (3 of 3)");
    assertThat(file).hasBinaryContent(shell.admin.file);
  }

  @Test
  void aSaveThatIsInterruptedThreeTimesFailsAndSaysWhatToDo() throws IOException {
    interruptSaves(3);

    assertThat(save()).isEqualTo(5);

    assertThat(shell.err).contains("3 attempts were made and nothing was saved", "--existing");
    assertThat(backups()).isEmpty();
  }

  @Test
  void anOlderSnapshotOfANewLeaderIsReplacedByANewOne() {
    shell.admin.duringSave =
        () -> {
          shell.admin.snapshotIndex = 7;
          shell.admin.duringSave = () -> {};
        };

    assertThat(save()).isZero();

    assertThat(shell.admin.asked).containsExactly("snapshot", "save", "snapshot", "save");
  }

  @Test
  void aFileThatIsCreatedMeanwhileIsNotOverwritten() throws IOException {
    shell.admin.duringSave = () -> write(file);

    assertThat(save()).isEqualTo(74);

    assertThat(shell.err).contains("was created in the meantime and was not overwritten");
    assertThat(file).hasContent("somebody's");
    assertThat(backups()).containsExactly(file);
  }

  private static void write(Path path) {
    try {
      Files.writeString(path, "somebody's");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void filesOfAKilledSaveAreNamed() {
    Path dead = directory.resolve("backup.1f2e3d.part");
    write(dead);
    write(directory.resolve("another.1f2e3d.part"));

    assertThat(save()).isZero();

    assertThat(shell.err).hasLineCount(1).contains(dead + " was left by a save that was killed");
    assertThat(dead).hasContent("somebody's");
  }

  @Test
  void withoutHardLinksNothingIsOverwrittenEither() throws IOException {
    BackupFile.Naming none =
        (name, existing) -> {
          throw new FileSystemException(name.toString(), null, "Operation not permitted");
        };
    try (BackupFile first = BackupFile.create(file, none);
        BackupFile second = BackupFile.create(file, none)) {
      for (BackupFile each : List.of(first, second)) {
        try (OutputStream out = each.stream()) {
          out.write(shell.admin.file);
        }
      }

      first.finish();

      assertThatThrownBy(second::finish).hasMessageContaining("was not overwritten");
    }
    assertThat(file).hasBinaryContent(shell.admin.file);
    assertThat(backups()).containsExactly(file);
  }

  @Test
  void anOldDirectoryThatCannotBeFencedIsReported() throws IOException {
    Path data = directory.resolve("data");
    // In the way of the fence.
    Files.createDirectories(data.resolve("IDENTITY.recovered").resolve("x"));

    int code =
        shell.run(
            "recover",
            "--dir",
            data.toString(),
            "--to",
            directory.resolve("new").toString(),
            "--address",
            "127.0.0.1:9081",
            "--accept-data-loss");

    assertThat(code).isEqualTo(74);
    assertThat(shell.out).contains("new_cluster_id", "start_with");
    assertThat(shell.err)
        .contains("not be fenced: fence failed at " + data, "no node ever starts on it");
  }
}

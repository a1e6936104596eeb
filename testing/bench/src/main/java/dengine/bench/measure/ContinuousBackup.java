package dengine.bench.measure;

import dengine.chaos.cluster.Await;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The backups and the archive of node 1, in a `backup.directory`.
public record ContinuousBackup(Path directory) {

  private static final Duration PATIENCE = Duration.ofMinutes(30);

  /// Waits for the first backup, from which every replay starts.
  public Path awaitBackup() {
    return Await.await("a backup in " + directory, PATIENCE)
        .until(() -> list(directory, "dengine-.*-node1-.*\\.snap"), found -> !found.isEmpty())
        .getFirst();
  }

  /// The files of the archive, oldest first.
  public List<Path> files() {
    return list(directory, "log-node1-.*").stream()
        .flatMap(archive -> list(archive, ".*\\.arc").stream())
        .toList();
  }

  /// The last revision in the archive, or 0 if it has no file.
  public long lastRevision() {
    List<Path> files = files();
    return files.isEmpty()
        ? 0
        : Long.parseLong(files.getLast().toFile().getName().split("-", -1)[1]);
  }

  /// Waits until the archive has a revision.
  public void awaitRevision(long revision) {
    Await.await("revision " + revision + " in " + directory, PATIENCE)
        .until(() -> lastRevision() >= revision);
  }

  /// Times `dengine snapshot replay` with a heap of 1 GiB, including the start of Java. Throws if
  /// the archive has a gap.
  public double secondsToReplay(long revision) throws IOException {
    Path result = directory.resolve("replayed.snap");
    Path log = directory.resolve("replay.log");
    Launcher command =
        Launcher.program(
            System.getProperty("dengine.launcher", "bin/dengine"),
            "snapshot",
            "replay",
            awaitBackup().toString(),
            "--until=" + revision,
            result.toString());
    long start = System.nanoTime();
    try (ChildProcess replay = command.environment("DENGINE_OPTS", "-Xmx1g").logTo(log).start()) {
      if (!replay.exitsWithin(PATIENCE) || replay.awaitExit() != 0) {
        throw new IllegalStateException("the replay has failed: " + Files.readString(log));
      }
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    Files.delete(result);
    return seconds;
  }

  /// Replays the writes of a load, and compares that rate with the cluster's.
  ///
  /// @param writes how many there are between the backup and the revision
  public void reportReplay(Report report, String what, long revision, long writes, double perSecond)
      throws IOException {
    double rate = writes / secondsToReplay(revision);
    report.add("replay of %,d %s".formatted(writes, what), rate, "per second");
    report.add("replay of " + what, rate / perSecond, "times the faster cluster's rate");
  }

  private static List<Path> list(Path parent, String pattern) {
    return Stream.ofNullable(parent.toFile().listFiles((_, name) -> name.matches(pattern)))
        .flatMap(Stream::of)
        .map(File::toPath)
        .sorted()
        .toList();
  }
}

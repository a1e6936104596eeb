package dengine.cli.storage;

import dengine.api.Bytes;
import dengine.api.expiry.Expiry;
import dengine.embedded.backup.archive.Archive;
import dengine.embedded.backup.archive.ArchiveWriter;
import dengine.embedded.backup.archive.EntryId;
import dengine.embedded.backup.archive.Mark;
import dengine.embedded.backup.archive.Series;
import dengine.kv.command.CommandEncoder;
import dengine.kv.command.StoreVersion;
import dengine.kv.memory.KvStore;
import dengine.kv.state.StateOutput;
import dengine.raft.ClusterVersion;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.storage.file.Disk;
import dengine.storage.snapshot.SnapshotFile;
import dengine.storage.snapshot.SnapshotHeader;
import dengine.storage.snapshot.SnapshotOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.assertj.core.api.ThrowingConsumer;

/// The backup directory of a node that starts empty at revision 1. Times are seconds after 14:00.
final class ArchivedNode {

  private static final Instant START = Instant.parse("2025-01-03T14:00:00Z");
  private static final String OWNER = "node1-00000000000000ab";
  static final long CLUSTER = 7;

  final Archive archive;
  final Path backup;

  private EntryId last = new EntryId(1, 1, 0);

  ArchivedNode(Path directory) throws IOException {
    archive = Archive.in(Disk.system(), directory, OWNER);
    Files.createDirectories(archive.path());
    backup = backupAt(0);
    writeBackup(backup, CLUSTER, 1);
    add(0);
  }

  static void writeBackup(Path backup, long cluster, long revision) throws IOException {
    writeBackup(
        backup, cluster, revision, out -> new StateOutput(out, revision, 0, List.of()).finish());
  }

  static void writeBackup(
      Path backup, long cluster, long revision, ThrowingConsumer<OutputStream> state) {
    var members = Membership.of(1).withVersion(new ClusterVersion(3, StoreVersion.NEWEST));
    var point = new SnapshotPoint(new Position(revision, 1), 0, members, 0);
    try (BackupFile file = BackupFile.create(backup)) {
      var header = new SnapshotHeader(cluster, point, START.toEpochMilli());
      var out = new SnapshotOutputStream(header, file::append, () -> {});
      state.accept(out);
      var _ = out.finish();
      file.publish();
    }
  }

  Path backupAt(int second) {
    return archive
        .path()
        .resolveSibling("dengine-20250103T1400%02dZ-%s.snap".formatted(second, OWNER));
  }

  static byte[] put(String key, String value) {
    return CommandEncoder.PLAIN.put(Bytes.of(key), Bytes.of(value), Expiry.NEVER);
  }

  /// Publishes a file that ends with a mark.
  Path add(int second, byte[]... commands) throws IOException {
    return publish(
        second,
        List.of(new Mark(last.index() + commands.length, START.plusSeconds(second))),
        commands);
  }

  Path publish(int second, List<Mark> marks, byte[]... commands) throws IOException {
    try (var writer = new ArchiveWriter(archive, new Series(CLUSTER, 1, START), last)) {
      for (byte[] command : commands) {
        writer.add(
            List.of(new Entry(last.index() + 1, 1, 1000L * second, Entry.Kind.COMMAND, command)));
        last = writer.last();
      }
      return archive.pathOf(writer.publish(marks, START.plusSeconds(second)));
    }
  }

  static KvStore restore(Path backup) throws IOException {
    try (SnapshotFile file = SnapshotFile.open(Disk.system(), backup);
        InputStream state = file.stream()) {
      var store = new KvStore();
      SnapshotPoint point = file.snapshot().point();
      store.restore(state, point.position().index(), point.time());
      return store;
    }
  }
}

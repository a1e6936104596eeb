package dengine.engine.identity;

import dengine.raft.Position;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The part of the [Credentials] that says how far a node's disk has come, and how far the node has
/// seen the disks of its peers.
///
/// @param start the end of the log when the process started
/// @param durable the last entry that the process has known to be both committed and synced
/// @param readmittedAt when `dengine readmit` of release 0.8.0 or earlier accepted that the disk
///     may be an older copy; or 0
/// @param hasCaughtUp whether the process has caught up with a leader, or has led
/// @param hasLeader whether it knows a leader now
public record DiskProgress(
    Position start,
    Position durable,
    long readmittedAt,
    boolean hasCaughtUp,
    boolean hasLeader,
    List<Mark> marks) {

  /// The progress of a node that has not read its log yet.
  public static final DiskProgress NONE =
      new DiskProgress(Position.ORIGIN, Position.ORIGIN, 0, false, false, List.of());

  public DiskProgress {
    marks = List.copyOf(marks);
  }

  /// The log is at least as up to date as this.
  Position reach() {
    return start.compareTo(durable) > 0 ? start : durable;
  }

  @Nullable Mark markOf(long disk) {
    return PeerRecord.find(marks, disk);
  }

  int encodedBytes() {
    return 5 * Long.BYTES + 2 + marks.size() * Mark.BYTES;
  }

  void write(ByteBuffer out) {
    out.put((byte) ((hasCaughtUp ? 1 : 0) | (hasLeader ? 2 : 0)));
    out.putLong(start.index()).putLong(start.term());
    out.putLong(durable.index()).putLong(durable.term()).putLong(readmittedAt);
    Mark.write(marks, out);
  }

  static DiskProgress read(ByteBuffer in) {
    int flags = in.get();
    return new DiskProgress(
        new Position(in.getLong(), in.getLong()),
        new Position(in.getLong(), in.getLong()),
        in.getLong(),
        (flags & 1) != 0,
        (flags & 2) != 0,
        Mark.read(in));
  }
}

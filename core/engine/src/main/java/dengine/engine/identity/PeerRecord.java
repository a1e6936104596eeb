package dengine.engine.identity;

import dengine.engine.file.MetaRecords;
import dengine.raft.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a node remembers about its peers' disks across restarts. It may lag behind the truth.
///
/// @param readmittedAt see [DiskProgress#readmittedAt]; about the node's own disk
/// @param awaitsLeader whether the node has not caught up with a leader since then
/// @param marks at most one for each disk
/// @param duplicates the latest disks that claimed a member's id while that member responded
public record PeerRecord(
    long readmittedAt, boolean awaitsLeader, List<Mark> marks, List<Long> duplicates) {

  public static final PeerRecord EMPTY = new PeerRecord(0, false, List.of(), List.of());

  private static final int MAX_DUPLICATES = 32;

  public PeerRecord {
    marks = List.copyOf(marks);
    duplicates = List.copyOf(duplicates);
  }

  PeerRecord caughtUp() {
    return new PeerRecord(readmittedAt, false, marks, duplicates);
  }

  /// The highest mark, which is an entry that was committed on this node.
  public Position highestMark() {
    return marks.stream().map(Mark::position).max(Position::compareTo).orElse(Position.ORIGIN);
  }

  @Nullable Mark markOf(long disk) {
    return find(marks, disk);
  }

  static @Nullable Mark find(List<Mark> marks, long disk) {
    for (int i = 0; i < marks.size(); i++) { // runs for every message
      if (marks.get(i).disk() == disk) {
        return marks.get(i);
      }
    }
    return null;
  }

  PeerRecord with(Mark mark) {
    Stream<Mark> others = marks.stream().filter(it -> it.disk() != mark.disk());
    return withMarks(Stream.concat(Stream.of(mark), others).limit(Mark.MAX_COUNT));
  }

  PeerRecord withMarksOf(LongPredicate disks) {
    return withMarks(marks.stream().filter(it -> disks.test(it.disk())));
  }

  private PeerRecord withMarks(Stream<Mark> next) {
    return new PeerRecord(readmittedAt, awaitsLeader, next.toList(), duplicates);
  }

  PeerRecord withDuplicate(long disk) {
    if (duplicates.contains(disk)) {
      return this;
    }
    Stream<Long> next = Stream.concat(Stream.of(disk), duplicates.stream());
    return new PeerRecord(readmittedAt, awaitsLeader, marks, next.limit(MAX_DUPLICATES).toList());
  }

  public byte[] encode(long incarnation) {
    return MetaRecords.encode(
        incarnation,
        Long.BYTES + 3 + marks.size() * Mark.BYTES + duplicates.size() * Long.BYTES,
        out -> {
          Mark.write(marks, out.putLong(readmittedAt).put((byte) (awaitsLeader ? 1 : 0)));
          out.put((byte) duplicates.size());
          duplicates.forEach(out::putLong);
        });
  }

  /// Empty if the record is corrupt or belongs to another disk.
  public static Optional<PeerRecord> decode(long incarnation, byte[] bytes) {
    try {
      return MetaRecords.decode(
          incarnation,
          bytes,
          in -> new PeerRecord(in.getLong(), in.get() != 0, Mark.read(in), disks(in)));
    } catch (IllegalArgumentException corrupt) {
      return Optional.empty();
    }
  }

  private static List<Long> disks(ByteBuffer in) {
    List<Long> disks = new ArrayList<>();
    for (int left = Byte.toUnsignedInt(in.get()); left > 0; left--) {
      disks.add(in.getLong());
    }
    return disks;
  }
}

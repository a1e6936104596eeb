package dengine.machine.typed;

import dengine.engine.file.MetaRecords;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// What the commands that a node has applied have done. It is stored in the file `OUTCOMES`.
///
/// @param index of the last entry that it covers, which has this `term` and `time`
/// @param sum of the hashes of all outcomes that the process has seen
/// @param sums the `sum` at each index from which a replay may start
/// @param digest of the state at `digestIndex`, which is 0 if there is none
/// @param wallMillis when it was written
/// @param version the newest one that the release declares
/// @param release describes the release of the application that wrote it
record OutcomeRecord(
    long index,
    long term,
    long time,
    long sum,
    Map<Long, Long> sums,
    long digestIndex,
    long digest,
    long wallMillis,
    int version,
    byte[] release) {

  byte[] encode(long incarnation) {
    return MetaRecords.encode(
        incarnation,
        7 * Long.BYTES + Integer.BYTES + 1 + sums.size() * 2 * Long.BYTES + 1 + release.length,
        out -> {
          out.putLong(index).putLong(term).putLong(time).putLong(sum).put((byte) sums.size());
          sums.forEach((at, before) -> out.putLong(at).putLong(before));
          out.putLong(digestIndex).putLong(digest).putLong(wallMillis).putInt(version);
          out.put((byte) release.length).put(release);
        });
  }

  /// Empty if the record is corrupt, or belongs to another disk.
  static Optional<OutcomeRecord> decode(long incarnation, byte[] bytes) {
    return MetaRecords.decode(
        incarnation,
        bytes,
        in ->
            new OutcomeRecord(
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                readSums(in),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                readRelease(in)));
  }

  private static Map<Long, Long> readSums(ByteBuffer in) {
    Map<Long, Long> sums = new TreeMap<>();
    for (int count = Byte.toUnsignedInt(in.get()); count > 0; count--) {
      sums.put(in.getLong(), in.getLong());
    }
    return sums;
  }

  private static byte[] readRelease(ByteBuffer in) {
    byte[] release = new byte[Byte.toUnsignedInt(in.get())];
    in.get(release);
    return release;
  }

  /// Identifies this record, so that accepting one difference accepts no later one.
  String token() {
    return Long.toHexString(Long.hashCode(sum * 31 + time) & 0xffffffffL) + "-" + index;
  }
}

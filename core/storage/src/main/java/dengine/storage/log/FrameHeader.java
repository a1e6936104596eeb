package dengine.storage.log;

import dengine.storage.file.Checksum;
import java.nio.ByteBuffer;
import java.util.Optional;

/// The header of a frame: `magic:4 crc:4 bodyLength:4 bodyCrc:4 number:8 previous:4 synced:4 type:1
/// flags:1 zero:2 entries:4`. Its checksum covers the fields after it, the body's checksum
/// included, and is bound to the file's seed and the frame's offset. So a header can be trusted on
/// its own, even if the bytes around it are corrupt.
///
/// @param offset of the frame in its file
/// @param bodyLength bytes that follow the header
/// @param bodyCrc checksum of the body
/// @param number of the frame in the log, without gaps; a mark has the number of the next frame
/// @param previous checksum of the previous frame, which chains the frames
/// @param crc checksum of this header, and thereby of the whole frame
/// @param synced offset before which this file was durable when the frame was written
/// @param type [#CHANGE], [#MARK] or [#SEAL]
/// @param flags which optional parts the body has
/// @param entries in the body
public record FrameHeader(
    int offset,
    int bodyLength,
    int bodyCrc,
    long number,
    int previous,
    int crc,
    int synced,
    byte type,
    byte flags,
    int entries) {

  public static final int BYTES = 40;

  /// A change of the log.
  public static final byte CHANGE = 1;

  /// A sync mark at the end of the log, which says what is durable. The next change overwrites it.
  public static final byte MARK = 2;

  /// A mark that also says that the log continues in the next file, which is durable.
  public static final byte SEAL = 3;

  /// The body starts with term and vote.
  public static final byte HAS_HARD_STATE = 1;

  /// The body has an index to truncate from.
  public static final byte HAS_TRUNCATION = 2;

  /// The body has a position and its cluster time: the log was reset, and begins after it.
  public static final byte HAS_RESET = 4;

  /// The body has the number of the first file that is still needed.
  public static final byte HAS_RELEASE = 8;

  public static final int MAGIC = 0xde46524d;

  private static final int CRC = 4;
  private static final int CHECKED = 8;

  /// Writes a header at `at`, and returns its checksum.
  public static int encode(
      FrameHeader header, long seed, Checksum checksum, ByteBuffer target, int at) {
    target.putInt(at, MAGIC);
    target.putInt(at + 8, header.bodyLength).putInt(at + 12, header.bodyCrc);
    target.putLong(at + 16, header.number).putInt(at + 24, header.previous);
    target.putInt(at + 28, header.synced).put(at + 32, header.type).put(at + 33, header.flags);
    target.putShort(at + 34, (short) 0).putInt(at + 36, header.entries);
    int crc = checksum.of(seed, header.offset, target, at + CHECKED, at + BYTES);
    target.putInt(at + CRC, crc);
    return crc;
  }

  /// The header at `at`; empty if there is none that verifies.
  ///
  /// @param offset of the header in the file
  public static Optional<FrameHeader> decode(
      ByteBuffer source, int at, int offset, long seed, Checksum checksum) {
    if (source.getInt(at) != MAGIC) {
      return Optional.empty();
    }
    int crc = source.getInt(at + CRC);
    if (crc != checksum.of(seed, offset, source, at + CHECKED, at + BYTES)) {
      return Optional.empty();
    }
    return Optional.of(
        new FrameHeader(
            offset,
            source.getInt(at + 8),
            source.getInt(at + 12),
            source.getLong(at + 16),
            source.getInt(at + 24),
            crc,
            source.getInt(at + 28),
            source.get(at + 32),
            source.get(at + 33),
            source.getInt(at + 36)));
  }

  /// The offset right after the frame.
  int end() {
    return offset + BYTES + bodyLength;
  }
}

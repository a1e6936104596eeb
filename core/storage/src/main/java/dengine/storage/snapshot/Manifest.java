package dengine.storage.snapshot;

import dengine.api.spi.Digests;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.storage.file.Disk;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// The file that lists the parts of a snapshot. Immutable.
///
/// ```
/// header  length:4 formatLength:1 format rewritten:8 (nameLength:1 name bytes:8 crc:4)…  sha256:32
/// ```
///
/// `length` counts everything after itself, so a receiver knows where the first part begins.
public final class Manifest {

  static final int MAX_PARTS = 1_000_000;

  private static final int DIGEST_BYTES = 32;
  private static final int PART_BYTES = 1 + Long.BYTES + Integer.BYTES;

  /// More than the largest header and [#MAX_PARTS] with the longest names take.
  private static final int MAX_BYTES = 128 << 20;

  private final SnapshotHeader header;
  private final String format;
  private final long rewrittenBytes;
  private final List<SnapshotPart> parts;
  private final byte[] encoded;
  private final Snapshot snapshot;

  /// @param rewrittenBytes the size of the parts that the next snapshot cannot reuse
  public Manifest(
      SnapshotHeader header, String format, long rewrittenBytes, List<SnapshotPart> parts) {
    this.header = header.withParts(true);
    this.format = new SnapshotPart(format, 0, 0).name(); // the same syntax
    this.rewrittenBytes = rewrittenBytes;
    this.parts = List.copyOf(parts);
    this.encoded = encode();
    long bytes = encoded.length;
    for (SnapshotPart part : parts) {
      bytes = Math.addExact(bytes, part.bytes());
    }
    long fingerprint = ByteBuffer.wrap(encoded).getLong(encoded.length - DIGEST_BYTES);
    this.snapshot = new Snapshot(header.point(), bytes, fingerprint, header.createdMillis());
  }

  private byte[] encode() {
    byte[] start = header.encode();
    int length = 1 + format.length() + Long.BYTES + DIGEST_BYTES;
    for (SnapshotPart part : parts) {
      length += PART_BYTES + part.name().length();
    }
    ByteBuffer out = ByteBuffer.allocate(start.length + Integer.BYTES + length);
    putName(out.put(start).putInt(length), format).putLong(rewrittenBytes);
    for (SnapshotPart part : parts) {
      putName(out, part.name()).putLong(part.bytes()).putInt(part.checksum());
    }
    var digest = Digests.sha256();
    digest.update(out.array(), 0, out.position());
    return out.put(digest.digest()).array();
  }

  private static ByteBuffer putName(ByteBuffer out, String name) {
    out.put((byte) name.length());
    for (int i = 0; i < name.length(); i++) {
      out.put((byte) name.charAt(i));
    }
    return out;
  }

  /// How many bytes the manifest that begins with these has. If they are too few to tell, returns
  /// how many are needed for a better result.
  ///
  /// @throws StorageException.Corrupt if no manifest can begin like this
  static int length(ByteBuffer start, Path path) {
    if (start.limit() < SnapshotHeader.PREFIX_BYTES) {
      return SnapshotHeader.PREFIX_BYTES;
    }
    int headerBytes = SnapshotHeader.length(start);
    long length = headerBytes + (long) Integer.BYTES;
    if (headerBytes >= SnapshotHeader.PREFIX_BYTES && length <= start.limit()) {
      length += Integer.toUnsignedLong(start.getInt(headerBytes));
    }
    if (headerBytes < SnapshotHeader.PREFIX_BYTES || length > MAX_BYTES) {
      throw corrupt(path, "has an invalid length");
    }
    return (int) length;
  }

  /// Reads and verifies a manifest.
  ///
  /// @throws StorageException.Corrupt if the file is anything else
  static Manifest read(Disk.File file, Path path) throws IOException {
    if (file.size() > MAX_BYTES) {
      throw corrupt(path, "has an invalid length");
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
    file.read(bytes, 0);
    return decode(bytes.array(), path);
  }

  /// Like [#read], for bytes in memory.
  public static Manifest decode(byte[] bytes, Path path) {
    SnapshotHeader header = SnapshotHeader.decode(ByteBuffer.wrap(bytes), path);
    try {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      in.position(SnapshotHeader.length(in) + Integer.BYTES);
      String format = name(in, bytes);
      long rewrittenBytes = in.getLong();
      List<SnapshotPart> parts =
          new ArrayList<>(Math.min(MAX_PARTS, in.remaining() / (PART_BYTES + 1)));
      while (in.remaining() > DIGEST_BYTES && parts.size() < MAX_PARTS) {
        parts.add(new SnapshotPart(name(in, bytes), in.getLong(), in.getInt()));
      }
      Manifest manifest = new Manifest(header, format, rewrittenBytes, parts);
      if (rewrittenBytes >= 0 && Arrays.equals(manifest.encoded, bytes)) {
        return manifest;
      }
    } catch (BufferUnderflowException | IllegalArgumentException | ArithmeticException e) {
      // Reported below, like a wrong digest.
    }
    throw corrupt(path, "fails verification");
  }

  /// @param in wraps `bytes`
  private static String name(ByteBuffer in, byte[] bytes) {
    int length = Byte.toUnsignedInt(in.get());
    in.position(in.position() + length);
    return new String(bytes, in.position() - length, length, StandardCharsets.US_ASCII);
  }

  private static StorageException.Corrupt corrupt(Path path, String what) {
    return new StorageException.Corrupt(path, 0, "the snapshot's manifest " + what);
  }

  /// Writes this manifest to a new file, and syncs its contents.
  void write(Disk disk, Path path) throws IOException {
    try (Disk.File file = disk.create(path)) {
      file.write(bytes(), 0);
      file.force(Disk.File.Extent.ALL);
    }
  }

  /// The contents of the file.
  public ByteBuffer bytes() {
    return ByteBuffer.wrap(encoded).asReadOnlyBuffer();
  }

  SnapshotHeader header() {
    return header;
  }

  String format() {
    return format;
  }

  long rewrittenBytes() {
    return rewrittenBytes;
  }

  List<SnapshotPart> parts() {
    return parts;
  }

  /// Describes the manifest together with its parts.
  public Snapshot snapshot() {
    return snapshot;
  }
}

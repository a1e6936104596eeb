package dengine.storage;

import dengine.api.spi.Digests;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.StorageException;
import dengine.fuzz.Meter;
import dengine.fuzz.Target;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.storage.file.Checksum;
import dengine.storage.snapshot.Manifest;
import dengine.storage.snapshot.SnapshotHeader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/// Fuzzes the manifest of a snapshot, both raw and with valid lengths and checksums.
public final class ManifestTarget implements Target {

  static final Path FILE = SealedLog.DIRECTORY.resolve("manifest");
  static final int DIGEST_BYTES = 32;

  private static final int CONSTANT_BYTES = 64 << 10;
  private static final long MAGIC = 0x64656e67736e6170L;
  private static final int FORMAT = 3;
  private static final int FIXED_BYTES = 68;
  private static final int MIN_HEADER_BYTES = FIXED_BYTES + Integer.BYTES;

  @Override
  public String name() {
    return "manifest";
  }

  @Override
  public List<byte[]> seeds() {
    SnapshotPart table = new SnapshotPart("000012.sst", 64 << 20, -7);
    return List.of(
        encoded("stream", List.of()),
        encoded("stream", List.of(new SnapshotPart("records", 0, 0))),
        encoded("rocksdb", List.of(table, table, new SnapshotPart("x".repeat(64), 1L << 62, 1))));
  }

  @Override
  public List<byte[]> large() {
    return List.of(encoded("stream", Collections.nCopies(100_000, new SnapshotPart("a", 0, 0))));
  }

  static byte[] encoded(String format, List<SnapshotPart> parts) {
    SnapshotPoint point = new SnapshotPoint(new Position(9, 2), 17, Membership.of(1, 2, 3), 4);
    SnapshotHeader header = new SnapshotHeader(SealedLog.OWNER.clusterId(), point, 99);
    ByteBuffer encoded = new Manifest(header, format, 5, parts).bytes();
    byte[] bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return bytes;
  }

  @Override
  public void decode(byte[] input, Meter meter) {
    for (byte[] bytes : List.of(input, sealed(input))) {
      meter.measure(bytes.length, CONSTANT_BYTES, () -> read(bytes));
    }
  }

  private static void read(byte[] bytes) {
    try {
      if (!Manifest.decode(bytes, FILE).bytes().equals(ByteBuffer.wrap(bytes))) {
        throw new IllegalStateException("the manifest is encoded differently than it was read");
      }
    } catch (StorageException.Corrupt | StorageException.ForeignFormat e) {
      // Declared.
    }
  }

  /// The input as one whole manifest, with a valid header checksum, length and digest.
  static byte[] sealed(byte[] input) {
    int trailer = Integer.BYTES + DIGEST_BYTES;
    byte[] whole = Arrays.copyOf(input, Math.max(input.length, MIN_HEADER_BYTES + trailer));
    ByteBuffer bytes = ByteBuffer.wrap(whole);
    int length = bytes.getInt(12);
    if (length < MIN_HEADER_BYTES || length > whole.length - trailer) {
      length = MIN_HEADER_BYTES;
    }
    bytes.putLong(0, MAGIC).putInt(8, FORMAT).putInt(12, length);
    bytes.putInt(64, length - MIN_HEADER_BYTES);
    int checked = length - Integer.BYTES;
    bytes.putInt(checked, new Checksum().of(MAGIC, 0, bytes, 0, checked));
    bytes.putInt(length, whole.length - length - Integer.BYTES);
    MessageDigest digest = Digests.sha256();
    digest.update(whole, 0, whole.length - DIGEST_BYTES);
    bytes.put(whole.length - DIGEST_BYTES, digest.digest());
    return whole;
  }
}

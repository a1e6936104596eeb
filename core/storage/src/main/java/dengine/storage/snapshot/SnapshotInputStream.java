package dengine.storage.snapshot;

import dengine.api.spi.Digests;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.storage.file.Checksum;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Reads the content of a snapshot file: blocks `crc:4 length:4 bytes` of 1 to 65536 bytes each,
/// then the footer `crc:4 zero:4 streamBytes:8 fileBytes:8 digest:32`. Each checksum covers the
/// rest of its block, and is bound to the file's seed and the block's offset. The digest is the
/// SHA-256 of all bytes before the footer. CRC32C detects corruption, but is too short to tell any
/// two snapshots apart.
///
/// Verifies each block before it returns any byte of it, and the whole file before it reports the
/// end of the stream. Belongs to one thread.
public final class SnapshotInputStream extends InputStream {

  /// The footer of a snapshot file.
  ///
  /// @param streamBytes number of bytes that the state machine wrote
  /// @param fileBytes size of the file in bytes
  /// @param digest SHA-256 of everything before the footer
  public record Footer(long streamBytes, long fileBytes, byte[] digest) {

    /// Encodes the footer, with 0 in place of its checksum.
    ByteBuffer encode() {
      ByteBuffer bytes = ByteBuffer.allocate(FOOTER_BYTES);
      return bytes.putLong(0).putLong(streamBytes).putLong(fileBytes).put(digest).flip();
    }

    static Footer decode(ByteBuffer source) {
      byte[] digest = new byte[DIGEST_BYTES];
      source.get(24, digest);
      return new Footer(source.getLong(8), source.getLong(16), digest);
    }

    /// Tells this snapshot from others with the same position.
    long fingerprint() {
      return ByteBuffer.wrap(digest).getLong();
    }

    /// Describes the snapshot with this header and footer.
    public Snapshot snapshot(SnapshotHeader header) {
      return new Snapshot(header.point(), fileBytes, fingerprint(), header.createdMillis());
    }
  }

  /// Bytes before the content of a block.
  public static final int OVERHEAD_BYTES = 8;

  /// Bytes of content in each block but the last.
  public static final int BLOCK_BYTES = 64 << 10;

  public static final int FOOTER_BYTES = 56;

  private static final int DIGEST_BYTES = 32;

  private final Disk.File file;
  private final Path path;
  private final long seed;
  private final Checksum checksum = new Checksum();
  private final MessageDigest digest = Digests.sha256();
  private final ByteBuffer block;
  private long offset;
  private long streamBytes;
  private @Nullable Footer footer;

  /// @param header of the file, which has verified
  public SnapshotInputStream(Disk.File file, Path path, SnapshotHeader header) throws IOException {
    this.file = file;
    this.path = path;
    this.seed = header.seed();
    long most = Math.max(FOOTER_BYTES, Math.min(OVERHEAD_BYTES + BLOCK_BYTES, file.size()));
    this.block = ByteBuffer.allocate((int) most).limit(0);
    byte[] bytes = header.encode();
    digest.update(bytes);
    offset = bytes.length;
  }

  /// Reads the footer only.
  ///
  /// @throws StorageException.Corrupt when the file does not end with a footer
  public static Footer readFooter(Disk.File file, Path path, SnapshotHeader header)
      throws IOException {
    long at = file.size() - FOOTER_BYTES;
    ByteBuffer bytes = ByteBuffer.allocate(FOOTER_BYTES);
    if (at >= header.encode().length) {
      file.read(bytes, at);
    }
    if (bytes.hasRemaining()
        || bytes.getInt(4) != 0
        || bytes.getInt(0) != new Checksum().of(header.seed(), at, bytes, 4, FOOTER_BYTES)
        || bytes.getLong(16) != file.size()) {
      throw new StorageException.Corrupt(
          path, Math.max(0, at), "the snapshot's footer fails verification");
    }
    return Footer.decode(bytes);
  }

  /// Number of bytes, from the beginning of the file, that have verified so far.
  long verified() {
    return offset;
  }

  /// The footer. It must have been reached.
  Footer footer() {
    return Objects.requireNonNull(footer, "the footer has not been read yet");
  }

  /// Reads the remaining blocks, which verifies them and the whole file.
  ///
  /// @throws StorageException.Corrupt when they do not verify
  public void verifyRest() throws IOException {
    while (next()) {
      // Reading a block verifies it.
    }
  }

  /// Reads the next block; false at the end.
  ///
  /// @throws StorageException.Corrupt when the block or the whole file does not verify
  public boolean next() throws IOException {
    if (footer != null) {
      return false;
    }
    block.clear();
    int read = file.read(block, offset);
    int length = read < OVERHEAD_BYTES ? -1 : block.getInt(4);
    int total = length == 0 ? FOOTER_BYTES : OVERHEAD_BYTES + length;
    if (length < 0
        || length > BLOCK_BYTES
        || total > read
        || block.getInt(0) != checksum.of(seed, offset, block.clear(), 4, total)) {
      block.limit(0);
      throw corrupt("a block of the snapshot fails verification");
    }
    if (length == 0) {
      block.limit(0);
      finish(Footer.decode(block.duplicate().clear()));
      return false;
    }
    digest.update(block.array(), 0, total);
    block.limit(total).position(OVERHEAD_BYTES);
    offset += total;
    streamBytes += length;
    return true;
  }

  private void finish(Footer found) throws IOException {
    if (found.streamBytes != streamBytes
        || found.fileBytes != offset + FOOTER_BYTES
        || found.fileBytes != file.size()) {
      throw corrupt(
          "the snapshot ends here, with " + streamBytes + " bytes, but its footer says " + found);
    }
    if (!MessageDigest.isEqual(found.digest, digest.digest())) {
      throw corrupt("the digest of the whole snapshot does not match");
    }
    offset = found.fileBytes;
    footer = found;
  }

  private StorageException.Corrupt corrupt(String what) {
    return new StorageException.Corrupt(path, offset, what);
  }

  private boolean fill() {
    try {
      return block.hasRemaining() || next();
    } catch (IOException e) {
      throw DiskErrors.of("read", path, 0, e);
    }
  }

  @Override
  public int read() {
    return fill() ? block.get() & 0xff : -1;
  }

  @Override
  public int read(byte[] target, int at, int length) {
    Objects.checkFromIndexSize(at, length, target.length);
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, block.remaining());
    block.get(target, at, count);
    return count;
  }

  @Override
  public int available() {
    return block.remaining();
  }
}

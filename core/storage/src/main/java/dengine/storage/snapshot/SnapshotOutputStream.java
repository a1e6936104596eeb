package dengine.storage.snapshot;

import dengine.api.spi.Digests;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.storage.file.Checksum;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Objects;
import java.util.function.Consumer;

/// Frames a state as the snapshot file that [SnapshotInputStream] reads. Belongs to one thread.
public final class SnapshotOutputStream extends OutputStream {

  private static final int OVERHEAD = SnapshotInputStream.OVERHEAD_BYTES;

  private final SnapshotHeader header;
  private final Consumer<ByteBuffer> file;
  private final Runnable beforeWrite;
  private final Checksum checksum = new Checksum();
  private final MessageDigest digest = Digests.sha256();
  private final ByteBuffer block =
      ByteBuffer.allocate(OVERHEAD + SnapshotInputStream.BLOCK_BYTES).position(OVERHEAD);
  private long offset;
  private long streamBytes;

  /// Writes the header.
  ///
  /// @param file appends the remaining bytes of a heap buffer to the file
  /// @param beforeWrite throws if the file accepts no more
  public SnapshotOutputStream(
      SnapshotHeader header, Consumer<ByteBuffer> file, Runnable beforeWrite) {
    this.header = header;
    this.file = file;
    this.beforeWrite = beforeWrite;
    append(ByteBuffer.wrap(header.encode()));
  }

  /// The length of the file for a state of this length.
  static long fileBytes(SnapshotHeader header, long stateBytes) {
    long blocks = Math.ceilDiv(stateBytes, SnapshotInputStream.BLOCK_BYTES);
    return header.encode().length
        + blocks * OVERHEAD
        + stateBytes
        + SnapshotInputStream.FOOTER_BYTES;
  }

  @Override
  public void write(int b) {
    beforeWrite.run();
    block.put((byte) b);
    if (!block.hasRemaining()) {
      writeBlock();
    }
  }

  @Override
  public void write(byte[] source, int from, int length) {
    Objects.checkFromIndexSize(from, length, source.length);
    beforeWrite.run();
    int done = 0;
    while (done < length) {
      int count = Math.min(length - done, block.remaining());
      block.put(source, from + done, count);
      done += count;
      if (!block.hasRemaining()) {
        writeBlock();
      }
    }
  }

  /// Writes the last block and the footer.
  public Snapshot finish() {
    beforeWrite.run();
    if (block.position() > OVERHEAD) {
      writeBlock();
    }
    SnapshotInputStream.Footer footer =
        new SnapshotInputStream.Footer(
            streamBytes, offset + SnapshotInputStream.FOOTER_BYTES, digest.digest());
    ByteBuffer bytes = footer.encode();
    bytes.putInt(0, checksum.of(header.seed(), offset, bytes, 4, bytes.limit()));
    file.accept(bytes);
    return footer.snapshot(header);
  }

  private void writeBlock() {
    int end = block.position();
    block.putInt(4, end - OVERHEAD);
    block.putInt(0, checksum.of(header.seed(), offset, block, 4, end));
    streamBytes += end - OVERHEAD;
    append(block.flip());
    block.clear().position(OVERHEAD);
  }

  private void append(ByteBuffer bytes) {
    digest.update(bytes.duplicate());
    offset += bytes.remaining();
    file.accept(bytes);
  }
}

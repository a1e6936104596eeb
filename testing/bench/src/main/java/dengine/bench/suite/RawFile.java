package dengine.bench.suite;

import dengine.bench.measure.Payload;
import dengine.bench.measure.Sample;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/// Raw group commit, the physical limit of durable writes: a loop of one write and one sync on a
/// preallocated file.
final class RawFile implements AutoCloseable {

  private static final int FILE_BYTES = 64 << 20;

  private final Path path;
  private final FileChannel channel;
  private final ByteBuffer block;
  private final int recordsPerSync;
  private long position;

  RawFile(Path dir, int bytesPerSync, int recordsPerSync) throws IOException {
    this.path = Files.createTempFile(dir, "raw", null);
    this.channel = FileChannel.open(path, StandardOpenOption.WRITE);
    this.block = ByteBuffer.allocateDirect(bytesPerSync).put(Payload.random(bytesPerSync));
    this.recordsPerSync = recordsPerSync;
    ByteBuffer zeros = ByteBuffer.allocateDirect(1 << 20);
    for (long at = 0; at < FILE_BYTES; at += zeros.capacity()) {
      channel.write(zeros.clear(), at);
    }
    channel.force(true);
  }

  /// Measures records per second.
  Sample run(Duration time) throws IOException {
    long start = System.nanoTime();
    long syncs = 0;
    while (System.nanoTime() - start < time.toNanos()) {
      if (position + block.capacity() > FILE_BYTES) {
        position = 0;
      }
      channel.write(block.clear(), position);
      channel.force(false);
      position += block.capacity();
      syncs++;
    }
    return new Sample(syncs * recordsPerSync * 1e9 / (System.nanoTime() - start), 0);
  }

  @Override
  public void close() throws IOException {
    channel.close();
    Files.delete(path);
  }
}

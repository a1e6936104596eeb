package dengine.examples.storage;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dengine.engine.spi.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// An append-only file of records in the format `length:4 crc:4 synced:8 content`. `synced` is how
/// much of the file was durable when the record was written. It distinguishes corruption from a
/// torn write after a crash. This class is not thread-safe, and its first failure is permanent.
final class Journal implements Closeable {
  private static final int HEADER = 16;

  private interface Work {
    void run() throws IOException;
  }

  private final Path path;
  private FileChannel file;
  private long synced;
  private @Nullable StorageException failure;

  /// Passes the content of each record to `reader`, and removes a torn write from the end.
  Journal(Path path, Consumer<ByteBuffer> reader) throws IOException {
    ByteBuffer all = ByteBuffer.wrap(Files.exists(path) ? Files.readAllBytes(path) : new byte[0]);
    int end = 0;
    for (; isRecord(all, end); end += HEADER + all.getInt(end)) {
      reader.accept(all.slice(end + HEADER, all.getInt(end)));
    }
    for (int at = end + 1; at < all.limit(); at++) {
      if (isRecord(all, at) && all.getLong(at + 8) > end) { // the invalid record was durable
        throw new StorageException.Corrupt(path, end, "the record does not verify");
      }
    }
    this.path = path;
    this.file = FileChannel.open(path, CREATE, WRITE).truncate(end).position(end);
    force();
    syncDirectory();
  }

  private static boolean isRecord(ByteBuffer all, int at) {
    int length = all.limit() - at < HEADER ? 0 : all.getInt(at);
    return length > 0
        && length <= all.limit() - at - HEADER
        && all.getInt(at + 4) == crc(all.slice(at + 8, 8 + length));
  }

  private static int crc(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  void append(byte[] content) {
    ByteBuffer record = ByteBuffer.allocate(HEADER + content.length);
    record.putInt(0, content.length).putLong(8, synced).put(HEADER, content);
    record.putInt(4, crc(record.slice(8, 8 + content.length)));
    while (record.hasRemaining()) {
      guarded("write", () -> file.write(record));
    }
  }

  void force() {
    guarded("sync", () -> file.force(true));
    guarded("sync", () -> synced = file.position());
  }

  /// Replaces the file by one with this record. A crash leaves either the old or the new file.
  void replace(byte[] content) {
    Path next = path.resolveSibling("journal.new");
    guarded("close", file::close);
    guarded("create", () -> file = FileChannel.open(next, CREATE, WRITE).truncate(0));
    synced = 0;
    append(content);
    force();
    guarded("rename", () -> Files.move(next, path, StandardCopyOption.ATOMIC_MOVE));
    guarded("sync", this::syncDirectory);
  }

  private void syncDirectory() throws IOException {
    try (FileChannel directory = FileChannel.open(path.toAbsolutePath().getParent())) {
      directory.force(true);
    }
  }

  /// A failed sync must not be tried again: the kernel would report success, and the data is gone.
  private void guarded(String what, Work work) {
    if (failure != null) {
      throw failure;
    }
    try {
      work.run();
    } catch (IOException e) {
      failure = new StorageException.IoFailure(what, path, e);
      throw failure;
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}

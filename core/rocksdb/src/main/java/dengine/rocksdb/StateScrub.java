package dengine.rocksdb;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Verifies the checksums of the table files that were live at its start, and then recounts the
/// records. It holds no file or iterator between two steps, so compactions can free their space.
final class StateScrub implements StateMachine.Scrub {

  private final Database database;
  private final Supplier<@Nullable ReadSnapshot> latest;
  private final Consumer<StorageException> onFailure;
  private final Deque<TableFile> tables;
  private final ByteBuffer buffer = ByteBuffer.allocate(256 << 10);

  /// Of the first `offset` bytes of the first table.
  private final CRC32C checksum = new CRC32C();

  private long offset;

  /// The state that is being recounted, which the scrub holds.
  private @Nullable ReadSnapshot counted;

  private @Nullable Recount recount;
  private boolean finished;

  /// @param database must be held during this call
  /// @param latest returns the store's snapshot, held for the caller; null if the store is closed
  StateScrub(
      Database database,
      Supplier<@Nullable ReadSnapshot> latest,
      Consumer<StorageException> onFailure) {
    this.database = database;
    this.latest = latest;
    this.onFailure = onFailure;
    this.tables = new ArrayDeque<>(TableFile.listOf(database));
  }

  @Override
  public boolean advance(long bytes) throws IOException {
    ReadSnapshot current = finished ? null : latest.get();
    boolean more = false;
    try {
      if (current != null && current.database == database) {
        more = tables.isEmpty() ? recount(current, bytes) : verifyTables(bytes);
      }
      return more;
    } catch (StorageException failure) {
      onFailure.accept(failure);
      throw failure;
    } finally {
      if (current != null) {
        current.release();
      }
      if (!more) {
        close();
      }
    }
  }

  private boolean verifyTables(long bytes) throws IOException {
    long left = Math.max(1, bytes);
    while (left > 0 && !tables.isEmpty()) {
      SnapshotPart table = tables.getFirst().part();
      Path file = database.path.resolve(table.name());
      try (FileChannel channel = FileChannel.open(file)) {
        left -= verify(channel, table, left);
      } catch (NoSuchFileException e) {
        if (TableFile.listOf(database).contains(tables.getFirst())) {
          throw RocksErrors.corrupt(file, "the table file is missing");
        }
        nextTable(); // a compaction has replaced it
      } catch (ClosedChannelException interrupted) {
        throw interrupted;
      } catch (IOException e) {
        throw RocksErrors.ofRead(file, e);
      }
    }
    return true;
  }

  /// Continues to read a table, and returns the number of bytes read.
  private long verify(FileChannel channel, SnapshotPart table, long maxBytes) throws IOException {
    long total = 0;
    while (total < maxBytes) {
      buffer.clear().limit((int) Math.min(buffer.capacity(), maxBytes - total));
      int read = channel.read(buffer, offset);
      if (read < 0) {
        if (offset != table.bytes() || (int) checksum.getValue() != table.checksum()) {
          throw RocksErrors.corrupt(
              database.path.resolve(table.name()), "the table file does not match its checksum");
        }
        nextTable();
        break;
      }
      checksum.update(buffer.flip());
      offset += read;
      total += read;
    }
    return total;
  }

  private void nextTable() {
    tables.removeFirst();
    checksum.reset();
    offset = 0;
  }

  private boolean recount(ReadSnapshot current, long bytes) throws IOException {
    if (counted == null || recount == null) {
      var unused = current.tryRetain(); // cannot fail, because the caller holds it
      counted = current;
      recount = current.recount();
    }
    if (recount.advance(bytes)) {
      return true;
    }
    recount.sum().verify(counted.digest() - counted.applied.recordSum(), counted.digest());
    recount.requireKeys(counted.applied.keys());
    return false;
  }

  @Override
  public void close() {
    finished = true;
    if (counted != null) {
      counted.release();
      counted = null;
    }
  }
}

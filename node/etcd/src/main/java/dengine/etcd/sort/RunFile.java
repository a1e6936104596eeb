package dengine.etcd.sort;

import dengine.etcd.sort.ExternalSort.Cursor;
import dengine.etcd.sort.ExternalSort.Item;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A temporary file of sorted runs, which can be read merged. For one thread.
final class RunFile implements Closeable {

  /// An item starts with its key, the length of its value, and a checksum.
  static final int HEADER_BYTES = Long.BYTES + 2 * Integer.BYTES;

  private static final int MIN_BUFFER_BYTES = 4 << 10;
  private static final int MAX_BUFFER_BYTES = 64 << 10;

  private final FileChannel file;
  private final List<Run> runs = new ArrayList<>();
  private int maxValueBytes;

  private record Run(long offset, int items) {}

  RunFile(FileChannel file) {
    this.file = file;
  }

  void append(List<Item> sorted) throws IOException {
    runs.add(new Run(file.position(), sorted.size()));
    // Not closed, because that would close the file.
    DataOutputStream out =
        new DataOutputStream(
            new BufferedOutputStream(Channels.newOutputStream(file), MAX_BUFFER_BYTES));
    for (Item item : sorted) {
      maxValueBytes = Math.max(maxValueBytes, item.value().length);
      out.writeLong(item.key());
      out.writeInt(item.value().length);
      out.writeInt(checksum(item.key(), item.value()));
      out.write(item.value());
    }
    out.flush();
  }

  private static int checksum(long key, byte[] value) {
    CRC32C crc = new CRC32C();
    crc.update(value);
    return (int) crc.getValue() ^ Long.hashCode(key);
  }

  /// Reads all runs in the order of their keys. For equal keys, earlier runs come first.
  ///
  /// @param memoryBytes is divided among the read buffers of the runs
  Cursor merge(long memoryBytes) throws IOException {
    int bufferBytes = Math.clamp(memoryBytes / runs.size(), MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
    PriorityQueue<RunReader> heads =
        new PriorityQueue<>(
            Comparator.<RunReader>comparingLong(reader -> reader.key)
                .thenComparingLong(reader -> reader.run.offset));
    for (Run run : runs) {
      RunReader reader = new RunReader(run, bufferBytes);
      if (reader.readKey()) {
        heads.add(reader);
      }
    }
    return () -> takeFirst(heads);
  }

  private static @Nullable Item takeFirst(PriorityQueue<RunReader> heads) throws IOException {
    RunReader first = heads.poll();
    if (first == null) {
      return null;
    }
    Item item = first.readItem();
    if (first.readKey()) {
      heads.add(first);
    }
    return item;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  /// Reads ahead only the next key of a run, because its value may be large.
  private final class RunReader {
    private final Run run;
    private final DataInputStream in;
    private int read;
    private long key;

    RunReader(Run run, int bufferBytes) {
      this.run = run;
      this.in = new DataInputStream(new BufferedInputStream(new Tail(run.offset), bufferBytes));
    }

    boolean readKey() throws IOException {
      if (read == run.items) {
        return false;
      }
      read++;
      key = in.readLong();
      return true;
    }

    Item readItem() throws IOException {
      int length = in.readInt();
      int expected = in.readInt();
      if (length >= 0 && length <= maxValueBytes) {
        byte[] value = new byte[length];
        in.readFully(value);
        if (checksum(key, value) == expected) {
          return new Item(key, value);
        }
      }
      throw new IOException("a temporary file is corrupt; check the node's disk");
    }
  }

  /// The file from an offset on. It does not move the channel's position.
  private final class Tail extends InputStream {
    private long offset;

    Tail(long offset) {
      this.offset = offset;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
      int count = file.read(ByteBuffer.wrap(bytes, from, length), offset);
      offset += Math.max(0, count);
      return count;
    }
  }
}

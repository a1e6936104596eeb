package dengine.etcd.sort;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A stable external merge sort of byte arrays by a numeric key. It creates no file while the items
/// fit in its buffer. For one thread.
public final class ExternalSort implements Closeable {

  /// The memory that a buffered item takes in addition to its value.
  static final int ENTRY_MEMORY_BYTES = 56;

  /// A value with its sort key.
  @SuppressWarnings("ArrayRecordComponent") // items are never compared for equality
  public record Item(long key, byte[] value) {}

  /// Reads the sorted items.
  public interface Cursor {
    /// The next item; null after the last one.
    @Nullable Item next() throws IOException;
  }

  private final ScratchSpace space;
  private final List<Item> buffer = new ArrayList<>();
  private long bufferedBytes;
  private @Nullable RunFile runs;

  /// A sort without items.
  public ExternalSort(ScratchSpace space) {
    this.space = space;
  }

  /// Adds an item. Call this only before [#sorted].
  ///
  /// @throws ScratchSpace.Full if the disk has too little free space
  public void add(long key, byte[] value) throws IOException {
    buffer.add(new Item(key, value));
    bufferedBytes += (long) ENTRY_MEMORY_BYTES + value.length;
    if (bufferedBytes > space.bufferBytes()) {
      spill();
    }
  }

  private void spill() throws IOException {
    space.require(bufferedBytes);
    if (runs == null) {
      runs = new RunFile(space.createFile());
    }
    buffer.sort(Comparator.comparingLong(Item::key));
    runs.append(buffer);
    buffer.clear();
    bufferedBytes = 0;
  }

  /// Reads all items in ascending order of their keys. Each call starts at the first item.
  public Cursor sorted() throws IOException {
    RunFile file = runs;
    if (file == null) {
      buffer.sort(Comparator.comparingLong(Item::key));
      Iterator<Item> items = buffer.iterator();
      return () -> items.hasNext() ? items.next() : null;
    }
    if (!buffer.isEmpty()) {
      spill();
    }
    return file.merge(space.bufferBytes());
  }

  /// Deletes the temporary file.
  @Override
  public void close() throws IOException {
    if (runs != null) {
      runs.close();
    }
  }
}

package dengine.cli.rows;

import dengine.cli.context.PathCheck;
import dengine.cli.context.TemporaryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Provides arrays that are mapped from private temporary files, and so need no heap. Only the
/// thread that creates an array may use it.
final class Scratch implements AutoCloseable {
  private static final int BLOCK_BYTES = 1 << 16;
  private static final int MAX_GROWTH_BYTES = 32 << 20;

  private final Map<String, String> environment;
  private final List<Longs> open = new ArrayList<>();

  Scratch(Map<String, String> environment) {
    this.environment = environment;
  }

  /// A new array, which lasts until it or this object is closed.
  Longs longs() {
    TemporaryFile file = TemporaryFile.create(environment, "import");
    try {
      open.add(new Longs(file));
      return open.getLast();
    } catch (IOException e) {
      file.close();
      throw failure(file, e);
    }
  }

  @Override
  public void close() {
    open.forEach(Longs::close);
  }

  private static UncheckedIOException failure(TemporaryFile file, IOException cause) {
    return new UncheckedIOException(
        "cannot write %s: %s; set TMPDIR to a directory with enough space"
            .formatted(file.path(), PathCheck.reason(cause)),
        cause);
  }

  /// An array that grows as needed, and also serves as a stack. Elements are 0 until they are set.
  static final class Longs {
    private final TemporaryFile file;
    private final FileChannel channel;
    private Arena arena = Arena.ofConfined();
    private MemorySegment memory = MemorySegment.NULL;
    private long size;

    private Longs(TemporaryFile file) throws IOException {
      this.file = file;
      // With DELETE_ON_CLOSE, not even a killed process leaves rows behind.
      channel =
          FileChannel.open(
              file.path(),
              StandardOpenOption.CREATE_NEW,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }

    long size() {
      return size;
    }

    long get(long index) {
      return index < size ? memory.getAtIndex(ValueLayout.JAVA_LONG, index) : 0;
    }

    void set(long index, long value) {
      extendTo(index + 1);
      memory.setAtIndex(ValueLayout.JAVA_LONG, index, value);
    }

    void add(long value) {
      set(size, value);
    }

    long removeLast() {
      long last = get(size - 1);
      set(size - 1, 0);
      size--;
      return last;
    }

    /// Appends the bytes with their length, and returns the index for [#bytes].
    long addBytes(byte[] bytes) {
      long index = size;
      add(bytes.length);
      extendTo(size + Math.ceilDiv(bytes.length, Long.BYTES));
      memory.asSlice((index + 1) * Long.BYTES).copyFrom(MemorySegment.ofArray(bytes));
      return index;
    }

    byte[] bytes(long index) {
      return memory.asSlice((index + 1) * Long.BYTES, get(index)).toArray(ValueLayout.JAVA_BYTE);
    }

    private void extendTo(long elements) {
      size = Math.max(size, elements);
      long needed = size * Long.BYTES;
      if (needed <= memory.byteSize()) {
        return;
      }
      arena.close();
      arena = Arena.ofConfined();
      try {
        // In a sparse file, a full disk would show only as a fault of a later memory access.
        ByteBuffer zeros = ByteBuffer.allocate(BLOCK_BYTES);
        long length = memory.byteSize();
        while (length < needed + Math.min(needed, MAX_GROWTH_BYTES)) {
          length += channel.write(zeros.clear(), length);
        }
        memory = channel.map(FileChannel.MapMode.READ_WRITE, 0, length, arena);
      } catch (IOException e) {
        throw failure(file, e);
      }
    }

    void close() {
      if (arena.scope().isAlive()) {
        arena.close();
        try (file) {
          channel.close();
        } catch (IOException e) {
          throw failure(file, e);
        }
      }
    }
  }
}

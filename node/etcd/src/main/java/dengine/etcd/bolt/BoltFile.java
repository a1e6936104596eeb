package dengine.etcd.bolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;

/// Reads a bbolt file; see [PageFormat]. One thread at a time.
///
/// The file stays mapped until this object, and every key and value from it, is garbage-collected.
public final class BoltFile {

  /// The file is not a bbolt file, or is corrupt.
  public static final class CorruptFileException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /// @param what is wrong, as a part of a sentence
    public CorruptFileException(String what) {
      super(what);
    }
  }

  /// Takes each key of a bucket, in ascending order.
  public interface Visitor {
    void visit(ByteBuffer key, ByteBuffer value);
  }

  private static final int SMALLEST_PAGE = 1 << 10;
  private static final int LARGEST_PAGE = 1 << 24;

  /// A buffer holds at most 2 GiB, so the file is mapped in overlapping windows that start this
  /// many bytes apart. Any page up to this size lies within the window in which it starts.
  private static final int WINDOW_STRIDE = 1 << 30;

  /// Far deeper than any real tree, and far less than the stack holds.
  private static final int MAX_DEPTH = 64;

  private final ByteBuffer[] windows;
  private final long fileBytes;
  private final int pageSize;
  private final long pages;
  private final long root;

  /// What a walk may still visit, so that it ends even if pages or elements are shared.
  private long bytesLeft;

  private BoltFile(ByteBuffer[] windows, long fileBytes) {
    this.fileBytes = fileBytes;
    this.windows = windows;
    ByteBuffer meta = newestMeta(windows[0]);
    this.pageSize = meta.getInt(PageFormat.META_PAGE_SIZE);
    this.pages = meta.getLong(PageFormat.META_PAGES);
    this.root = meta.getLong(PageFormat.META_ROOT);
  }

  /// Opens a file.
  ///
  /// @throws CorruptFileException if it is not a bbolt file
  public static BoltFile open(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      long size = channel.size();
      ByteBuffer[] windows = new ByteBuffer[(int) (size / WINDOW_STRIDE) + 1];
      for (int i = 0; i < windows.length; i++) {
        long start = (long) i * WINDOW_STRIDE;
        long length = Math.min(size - start, Integer.MAX_VALUE);
        windows[i] = channel.map(FileChannel.MapMode.READ_ONLY, start, length);
      }
      return new BoltFile(windows, size);
    }
  }

  private static ByteBuffer newestMeta(ByteBuffer content) {
    ByteBuffer newest = null;
    if (isMeta(content, 0)) {
      newest = PageFormat.slice(content, PageFormat.PAGE_HEADER, PageFormat.META_BYTES);
    }
    // If the first is corrupt, nothing says where the second is.
    for (int size = SMALLEST_PAGE; size <= LARGEST_PAGE; size <<= 1) {
      if (isMeta(content, size)) {
        ByteBuffer second =
            PageFormat.slice(content, size + PageFormat.PAGE_HEADER, PageFormat.META_BYTES);
        if (second.getInt(PageFormat.META_PAGE_SIZE) == size
            && (newest == null
                || second.getLong(PageFormat.META_TRANSACTION)
                    > newest.getLong(PageFormat.META_TRANSACTION))) {
          newest = second;
        }
      }
    }
    if (newest == null) {
      throw new CorruptFileException("it does not start with the header of an etcd database");
    }
    return newest;
  }

  private static boolean isMeta(ByteBuffer content, int at) {
    if (content.limit() < at + PageFormat.PAGE_HEADER + PageFormat.META_BYTES) {
      return false;
    }
    ByteBuffer meta = PageFormat.slice(content, at + PageFormat.PAGE_HEADER, PageFormat.META_BYTES);
    return meta.getInt(0) == PageFormat.MAGIC
        && meta.getInt(Integer.BYTES) == PageFormat.VERSION
        && meta.getInt(PageFormat.META_PAGE_SIZE) >= SMALLEST_PAGE
        && meta.getInt(PageFormat.META_PAGE_SIZE) <= LARGEST_PAGE
        && meta.getLong(PageFormat.META_CHECKSUM) == PageFormat.checksum(meta);
  }

  /// Visits the keys of a bucket; none if there is no such bucket.
  ///
  /// @throws CorruptFileException if the file is corrupt
  public void forEach(String bucket, Visitor visitor) {
    ByteBuffer name = StandardCharsets.UTF_8.encode(bucket);
    bytesLeft = 2 * fileBytes; // a small bucket counts as a value, and again as a page
    try {
      walk(
          page(root),
          0,
          (key, value, flags) -> {
            if ((flags & PageFormat.BUCKET) != 0 && key.equals(name)) {
              long first = PageFormat.slice(value, 0).getLong(0);
              // A small bucket is a page within the value.
              walk(
                  first == 0 ? PageFormat.slice(value, PageFormat.BUCKET_HEADER) : page(first),
                  0,
                  (itsKey, itsValue, unused) -> visitor.visit(itsKey, itsValue));
            }
          });
    } catch (IndexOutOfBoundsException outside) {
      throw new CorruptFileException("a page points outside the file");
    }
  }

  private interface Elements {
    void visit(ByteBuffer key, ByteBuffer value, int flags);
  }

  private ByteBuffer page(long number) {
    if (number < 2 || number >= pages) {
      throw new CorruptFileException("there is no page " + number);
    }
    long start = number * pageSize;
    ByteBuffer window = windows[Objects.checkIndex((int) (start / WINDOW_STRIDE), windows.length)];
    ByteBuffer rest = PageFormat.slice(window, (int) (start % WINDOW_STRIDE));
    long further = Integer.toUnsignedLong(rest.getInt(PageFormat.PAGE_HEADER - Integer.BYTES));
    return PageFormat.slice(rest, 0, Math.clamp((1 + further) * pageSize, 0, Integer.MAX_VALUE));
  }

  private void walk(ByteBuffer page, int depth, Elements elements) {
    if (depth > MAX_DEPTH) {
      throw new CorruptFileException("its pages form a cycle");
    }
    int flags = page.getShort(Long.BYTES);
    int count = Short.toUnsignedInt(page.getShort(Long.BYTES + Short.BYTES));
    if (flags != PageFormat.BRANCH && flags != PageFormat.LEAF) {
      throw new CorruptFileException("a page has an unknown type (" + flags + ")");
    }
    for (int i = 0; i < count; i++) {
      ByteBuffer element = PageFormat.slice(page, PageFormat.PAGE_HEADER + i * PageFormat.ELEMENT);
      spend(PageFormat.ELEMENT);
      if (flags == PageFormat.BRANCH) {
        // Where the key is, its size, and a page.
        walk(page(element.getLong(2 * Integer.BYTES)), depth + 1, elements);
      } else {
        // Flags, where the key is, its size, and the size of the value after it.
        int position = element.getInt(Integer.BYTES);
        int keySize = element.getInt(2 * Integer.BYTES);
        int valueSize = element.getInt(3 * Integer.BYTES);
        ByteBuffer key = element.slice(position, keySize);
        ByteBuffer value = element.slice(position + keySize, valueSize);
        spend((long) keySize + valueSize);
        elements.visit(key, value, element.getInt(0));
      }
    }
  }

  private void spend(long bytes) {
    bytesLeft -= bytes;
    if (bytesLeft < 0) {
      throw new CorruptFileException("its pages form a cycle");
    }
  }
}

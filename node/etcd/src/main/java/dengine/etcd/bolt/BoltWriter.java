package dengine.etcd.bolt;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Writes a bbolt file to a stream, see [PageFormat]. It holds the values of one page at a time.
///
/// The file starts with the number of its pages and the position of its root, so the pages are laid
/// out twice: first from the sizes of the values, then with their contents. For one thread.
public final class BoltWriter {

  /// The entries of a bucket, in ascending order of their keys.
  public interface Bucket {

    int size();

    byte[] key(int index);

    int valueBytes(int index);

    /// Called once for each entry, in ascending order.
    byte[] value(int index) throws IOException;

    /// A bucket whose keys and values are in memory.
    static Bucket of(List<Map.Entry<byte[], byte[]>> entries) {
      return new Listed(entries);
    }
  }

  private record Listed(List<Map.Entry<byte[], byte[]>> entries) implements Bucket {
    @Override
    public int size() {
      return entries.size();
    }

    @Override
    public byte[] key(int index) {
      return entries.get(index).getKey();
    }

    @Override
    public int valueBytes(int index) {
      return value(index).length;
    }

    @Override
    public byte[] value(int index) {
      return entries.get(index).getValue();
    }
  }

  private static final int PAGE = 4096;
  private static final int FREE_LIST_PAGE = 2;

  private final SortedMap<String, Bucket> buckets;
  private final long root;
  private final long pages;

  /// Lays the file out, without reading any value.
  public BoltWriter(Map<String, Bucket> buckets) throws IOException {
    this.buckets = new TreeMap<>(buckets);
    Pass layout = new Pass(null);
    this.root = layout.allBuckets();
    this.pages = layout.nextPage;
  }

  /// The size of the file.
  public long bytes() {
    return pages * PAGE;
  }

  /// Writes the file. Does not close the stream.
  public void writeTo(OutputStream out) throws IOException {
    for (int i = 0; i < FREE_LIST_PAGE; i++) {
      ByteBuffer page = newPage(i, PageFormat.META, 0);
      ByteBuffer meta = PageFormat.slice(page, PageFormat.PAGE_HEADER, PageFormat.META_BYTES);
      meta.putInt(0, PageFormat.MAGIC);
      meta.putInt(Integer.BYTES, PageFormat.VERSION);
      meta.putInt(PageFormat.META_PAGE_SIZE, PAGE);
      meta.putLong(PageFormat.META_ROOT, root);
      meta.putLong(PageFormat.META_FREE_LIST, FREE_LIST_PAGE);
      meta.putLong(PageFormat.META_PAGES, pages);
      meta.putLong(PageFormat.META_TRANSACTION, i);
      meta.putLong(PageFormat.META_CHECKSUM, PageFormat.checksum(meta));
      out.write(bytesOf(page));
    }
    out.write(bytesOf(newPage(FREE_LIST_PAGE, PageFormat.FREE_LIST, 0)));
    long written = new Pass(out).allBuckets();
    if (written != root) {
      throw new IllegalStateException("a bucket has changed since the layout");
    }
  }

  /// A page without elements, which overflows into the given number of further pages.
  private static ByteBuffer newPage(long number, short kind, int further) {
    return littleEndian((1 + further) * PAGE)
        .putLong(0, number)
        .putShort(Long.BYTES, kind)
        .putInt(PageFormat.PAGE_HEADER - Integer.BYTES, further);
  }

  private static ByteBuffer littleEndian(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  @SuppressWarnings("ByteBufferBackingArray") // littleEndian has allocated it
  private static byte[] bytesOf(ByteBuffer whole) {
    return whole.array();
  }

  /// Numbers the pages of all buckets, and writes them if it has a stream.
  private final class Pass {
    private final @Nullable OutputStream out;
    private long nextPage = FREE_LIST_PAGE + 1;

    Pass(@Nullable OutputStream out) {
      this.out = out;
    }

    /// @return the root page of the file
    long allBuckets() throws IOException {
      List<Map.Entry<byte[], byte[]>> headers = new ArrayList<>();
      for (Map.Entry<String, Bucket> bucket : buckets.entrySet()) {
        ByteBuffer header = littleEndian(2 * PageFormat.BUCKET_HEADER);
        if (bucket.getValue().size() == 0) {
          // An empty bucket is a page within its value.
          header.putShort(PageFormat.BUCKET_HEADER + Long.BYTES, PageFormat.LEAF);
        } else {
          header.putLong(0, tree(bucket.getValue(), PageFormat.LEAF, 0));
        }
        headers.add(Map.entry(bucket.getKey().getBytes(StandardCharsets.UTF_8), bytesOf(header)));
      }
      return tree(Bucket.of(headers), PageFormat.LEAF, PageFormat.BUCKET);
    }

    /// Adds one level of a tree, and the levels above it.
    ///
    /// @param level the values of a branch are the numbers of its child pages
    /// @return the root page
    private long tree(Bucket level, short kind, int flags) throws IOException {
      List<Map.Entry<byte[], byte[]>> children = new ArrayList<>();
      long first = nextPage;
      int from = 0;
      while (from < level.size()) {
        children.add(
            Map.entry(level.key(from), bytesOf(littleEndian(Long.BYTES).putLong(nextPage))));
        from = page(level, from, kind, flags);
      }
      return children.size() <= 1 ? first : tree(Bucket.of(children), PageFormat.BRANCH, 0);
    }

    /// Adds a page with as many entries as fit.
    ///
    /// @return the first entry of the next page
    private int page(Bucket level, int from, short kind, int flags) throws IOException {
      boolean isLeaf = kind == PageFormat.LEAF;
      long bytes = PageFormat.PAGE_HEADER;
      int to = from;
      for (; to < level.size(); to++) {
        int size = PageFormat.ELEMENT + level.key(to).length + (isLeaf ? level.valueBytes(to) : 0);
        // bbolt panics when it rebalances below a branch that has only one child.
        boolean mayEnd = isLeaf ? to > from : to > from + 1 && to < level.size() - 1;
        if (mayEnd && bytes + size > PAGE) {
          break;
        }
        bytes += size;
      }
      int further = Math.toIntExact((bytes - 1) / PAGE);
      if (out != null) {
        ByteBuffer page = newPage(nextPage, kind, further);
        fill(page, level, from, to, isLeaf, flags);
        out.write(bytesOf(page));
      }
      nextPage += 1 + further;
      return to;
    }
  }

  private static void fill(
      ByteBuffer page, Bucket level, int from, int to, boolean isLeaf, int flags)
      throws IOException {
    page.putShort(Long.BYTES + Short.BYTES, (short) (to - from));
    page.position(PageFormat.PAGE_HEADER);
    int data = PageFormat.PAGE_HEADER + PageFormat.ELEMENT * (to - from);
    for (int i = from; i < to; i++) {
      byte[] key = level.key(i);
      byte[] value = level.value(i);
      int distance = data - page.position();
      page.put(data, key);
      data += key.length;
      if (isLeaf) {
        page.putInt(flags).putInt(distance).putInt(key.length).putInt(value.length);
        page.put(data, value);
        data += value.length;
      } else {
        page.putInt(distance).putInt(key.length).put(value);
      }
    }
  }
}

package dengine.etcd.bolt;

import dengine.etcd.sort.ExternalSort;
import dengine.etcd.sort.ScratchSpace;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Writes a bbolt file to a stream, see [PageFormat]. It holds the values of one page at a time,
/// and keeps the lists of child pages in a [ScratchSpace].
///
/// The file starts with the number of its pages and the position of its root, so the buckets are
/// read twice: first to lay out the pages, then to write them. For one thread.
public final class BoltWriter {

  /// The entries of a bucket, in ascending order of their keys.
  public interface Bucket {

    /// Starts at the first entry. Every call must yield the same entries.
    Entries open() throws IOException;

    /// A bucket whose keys and values are in memory.
    static Bucket of(List<Map.Entry<byte[], byte[]>> entries) {
      return () -> {
        Iterator<Map.Entry<byte[], byte[]>> rest = entries.iterator();
        return () -> rest.hasNext() ? rest.next() : null;
      };
    }
  }

  /// Reads a bucket.
  public interface Entries {
    /// The next key and its value; null after the last one.
    Map.@Nullable Entry<byte[], byte[]> next() throws IOException;
  }

  private static final int PAGE = 4096;
  private static final int FREE_LIST_PAGE = 2;
  private static final long NO_PAGE = 0;

  private final SortedMap<String, Bucket> buckets;
  private final ScratchSpace scratch;
  private final long root;
  private final long pages;

  /// Lays the file out.
  public BoltWriter(Map<String, Bucket> buckets, ScratchSpace scratch) throws IOException {
    this.buckets = new TreeMap<>(buckets);
    this.scratch = scratch;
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
        long rootPage = tree(bucket.getValue().open(), PageFormat.LEAF, 0);
        if (rootPage == NO_PAGE) {
          // An empty bucket is a page within its value.
          header.putShort(PageFormat.BUCKET_HEADER + Long.BYTES, PageFormat.LEAF);
        } else {
          header.putLong(0, rootPage);
        }
        headers.add(Map.entry(bucket.getKey().getBytes(StandardCharsets.UTF_8), bytesOf(header)));
      }
      return tree(Bucket.of(headers).open(), PageFormat.LEAF, PageFormat.BUCKET);
    }

    /// Adds one level of a tree, and the levels above it.
    ///
    /// @param level the values of a branch are the numbers of its child pages
    /// @return the root page; [#NO_PAGE] if the level is empty
    private long tree(Entries level, short kind, int flags) throws IOException {
      try (ExternalSort children = new ExternalSort(scratch)) {
        long first = nextPage;
        long count = 0;
        Lookahead rest = new Lookahead(level);
        for (; rest.first != null; count++) {
          children.add(nextPage, rest.first.getKey());
          page(rest, kind, flags);
        }
        if (count <= 1) {
          return count == 0 ? NO_PAGE : first;
        }
        ExternalSort.Cursor pages = children.sorted();
        return tree(() -> branchEntry(pages.next()), PageFormat.BRANCH, 0);
      }
    }

    /// Adds a page with as many entries as fit.
    private void page(Lookahead rest, short kind, int flags) throws IOException {
      boolean isLeaf = kind == PageFormat.LEAF;
      long bytes = PageFormat.PAGE_HEADER;
      List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
      while (rest.first != null) {
        Map.Entry<byte[], byte[]> next = rest.first;
        int size =
            PageFormat.ELEMENT + next.getKey().length + (isLeaf ? next.getValue().length : 0);
        // bbolt panics when it rebalances below a branch that has only one child.
        boolean mayEnd = isLeaf ? !entries.isEmpty() : entries.size() > 1 && rest.second != null;
        if (mayEnd && bytes + size > PAGE) {
          break;
        }
        bytes += size;
        entries.add(next);
        rest.advance();
      }
      int further = Math.toIntExact((bytes - 1) / PAGE);
      if (out != null) {
        ByteBuffer page = newPage(nextPage, kind, further);
        fill(page, entries, isLeaf, flags);
        out.write(bytesOf(page));
      }
      nextPage += 1 + further;
    }
  }

  private static Map.@Nullable Entry<byte[], byte[]> branchEntry(
      ExternalSort.@Nullable Item child) {
    return child == null
        ? null
        : Map.entry(child.value(), bytesOf(littleEndian(Long.BYTES).putLong(child.key())));
  }

  /// The next two entries of a level; null where it has ended.
  private static final class Lookahead {
    private final Entries entries;
    private Map.@Nullable Entry<byte[], byte[]> first;
    private Map.@Nullable Entry<byte[], byte[]> second;

    Lookahead(Entries entries) throws IOException {
      this.entries = entries;
      this.second = entries.next();
      advance();
    }

    void advance() throws IOException {
      first = second;
      second = first == null ? null : entries.next();
    }
  }

  private static void fill(
      ByteBuffer page, List<Map.Entry<byte[], byte[]>> entries, boolean isLeaf, int flags) {
    page.putShort(Long.BYTES + Short.BYTES, (short) entries.size());
    page.position(PageFormat.PAGE_HEADER);
    int data = PageFormat.PAGE_HEADER + PageFormat.ELEMENT * entries.size();
    for (Map.Entry<byte[], byte[]> entry : entries) {
      byte[] key = entry.getKey();
      byte[] value = entry.getValue();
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

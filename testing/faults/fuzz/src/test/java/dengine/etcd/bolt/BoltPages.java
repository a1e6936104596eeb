package dengine.etcd.bolt;

import dengine.etcd.sort.ScratchSpace;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Writes bbolt files that are small enough to fuzz, and corrects their checksums.
public final class BoltPages {

  private static final int WRITTEN_PAGE = 4096;
  private static final int PAGE = 1024;

  private BoltPages() {}

  /// Writes a file, and cuts its pages to the smallest size, in which their content must fit.
  public static byte[] write(Map<String, BoltWriter.Bucket> buckets) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new BoltWriter(buckets, new ScratchSpace(Path.of(""), Long.MAX_VALUE, 0, unused -> 0))
        .writeTo(out);
    byte[] written = out.toByteArray();
    ByteBuffer file =
        ByteBuffer.allocate(written.length / WRITTEN_PAGE * PAGE).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; at < written.length; at += WRITTEN_PAGE) {
      file.put(written, at, PAGE);
    }
    file.putInt(PageFormat.PAGE_HEADER + PageFormat.META_PAGE_SIZE, PAGE);
    return seal(file.array());
  }

  /// Corrects the checksum of the first meta page. The second one is left invalid.
  public static byte[] seal(byte[] file) {
    if (file.length >= PageFormat.PAGE_HEADER + PageFormat.META_BYTES) {
      ByteBuffer meta = PageFormat.slice(ByteBuffer.wrap(file), PageFormat.PAGE_HEADER);
      meta.putLong(PageFormat.META_CHECKSUM, PageFormat.checksum(meta));
    }
    return file;
  }

  /// Returns a file whose pages form a chain of branches that ends in an empty leaf.
  ///
  /// @param children how often each branch refers to the next page
  public static byte[] chain(int pages, int children, long statedPages) throws IOException {
    byte[] start = write(Map.of("key", BoltWriter.Bucket.of(List.of())));
    ByteBuffer file = ByteBuffer.allocate(pages * PAGE).order(ByteOrder.LITTLE_ENDIAN);
    file.put(start, 0, PAGE);
    file.putLong(PageFormat.PAGE_HEADER + PageFormat.META_ROOT, 2);
    file.putLong(PageFormat.PAGE_HEADER + PageFormat.META_PAGES, statedPages);
    for (int page = 2; page < pages - 1; page++) {
      file.position(page * PAGE).putLong(page).putShort(PageFormat.BRANCH);
      file.putShort((short) children).putInt(0);
      for (int i = 0; i < children; i++) {
        file.putLong(0).putLong(page + 1);
      }
    }
    return seal(file.putShort((pages - 1) * PAGE + Long.BYTES, PageFormat.LEAF).array());
  }
}

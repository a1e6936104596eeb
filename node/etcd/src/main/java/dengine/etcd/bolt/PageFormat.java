package dengine.etcd.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// The bbolt page format. Numbers are little-endian. A file is a tree: leaves hold sorted keys, and
/// branches hold the first key of each child page. Buckets are nested trees.
///
/// ```
/// page     number 8, kind 2, number of elements 2, number of further pages 4; elements; their data
/// branch   element: where the key is 4, its size 4, the page below 8
/// leaf     element: flags 4, where the key is 4, its size 4, size of the value behind it 4
/// bucket   value: root page 8, sequence 8; if the root is 0, a page follows
/// meta     magic 4, version 4, size of a page 4, flags 4, the main bucket 16, page that lists free
///          pages 8, number of pages 8, transaction 8, checksum 8
/// ```
///
/// Positions count from their element. Pages 0 and 1 have a meta each; the newer valid one counts.
final class PageFormat {

  static final int PAGE_HEADER = 16;

  static final short BRANCH = 1;
  static final short LEAF = 2;
  static final short META = 4;
  static final short FREE_LIST = 16;

  static final int ELEMENT = 16;

  /// In the flags of a leaf's element.
  static final int BUCKET = 1;

  static final int BUCKET_HEADER = 16;

  static final int MAGIC = 0xed0cdaed;
  static final int VERSION = 2;

  static final int META_PAGE_SIZE = 8;
  static final int META_ROOT = 16;
  static final int META_FREE_LIST = 32;
  static final int META_PAGES = 40;
  static final int META_TRANSACTION = 48;
  static final int META_CHECKSUM = 56;
  static final int META_BYTES = 64;

  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private PageFormat() {}

  /// A view of part of a buffer, in the format's byte order.
  static ByteBuffer slice(ByteBuffer buffer, int offset, int length) {
    return buffer.slice(offset, length).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// A view from an offset to the end of a buffer, in the format's byte order.
  static ByteBuffer slice(ByteBuffer buffer, int offset) {
    return slice(buffer, offset, buffer.limit() - offset);
  }

  /// Of a meta: FNV-1a with 64 bits.
  static long checksum(ByteBuffer meta) {
    long hash = FNV_OFFSET;
    for (int i = 0; i < META_CHECKSUM; i++) {
      hash = (hash ^ (meta.get(i) & 0xff)) * FNV_PRIME;
    }
    return hash;
  }
}

package dengine.kv.history;

import dengine.api.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The index entries of consecutive changes: an insert-only skip list in a single array, which the
/// garbage collector does not have to trace. A node is identified by the offset of its revision:
///
/// ```
/// next[height - 1] ... next[0] revision:2 ordinal keyLength key
/// ```
///
/// The key is packed big-endian and padded with zeros, so that keys can be compared word by word.
///
/// The thread that applies entries writes it. Any thread may read: a node is complete before it is
/// linked, and a reader of an outgrown array finds all entries that existed when it started.
final class IndexGeneration {

  private static final int LEVELS = 10;
  private static final int HEAD = LEVELS;
  private static final int NONE = 0;

  private static final int ORDINAL = 2;
  private static final int KEY_LENGTH = 3;
  private static final int KEY = 4;

  private static final VarHandle LINK = MethodHandles.arrayElementVarHandle(int[].class);

  private final long oldestRevision;
  private final int maxWords;
  private volatile long newestRevision;
  private volatile int[] nodes = new int[HEAD];
  private int end = HEAD;

  /// @param oldestRevision of the first entry
  /// @param maxBytes the size at which it is full
  IndexGeneration(long oldestRevision, int maxBytes) {
    this.oldestRevision = oldestRevision;
    this.maxWords = maxBytes / Integer.BYTES;
  }

  /// Encodes an entry as a node without links.
  static int[] encode(IndexEntry entry) {
    byte[] key = entry.key().unsafeArray();
    int[] node = new int[KEY + wordsOf(key.length)];
    node[0] = (int) (entry.position().revision() >>> Integer.SIZE);
    node[1] = (int) entry.position().revision();
    node[ORDINAL] = entry.position().ordinal();
    node[KEY_LENGTH] = key.length;
    for (int i = 0; i < key.length; i++) {
      node[KEY + i / Integer.BYTES] |= (key[i] & 0xff) << shiftOf(i);
    }
    return node;
  }

  long oldestRevision() {
    return oldestRevision;
  }

  long newestRevision() {
    return newestRevision;
  }

  long bytes() {
    return (long) end * Integer.BYTES;
  }

  boolean hasSpaceFor(int[] entry) {
    return end + LEVELS + entry.length <= maxWords;
  }

  /// Adds an [encoded][#encode] entry whose change follows those of all other entries.
  ///
  /// @param random determines the height of the node
  void add(int[] entry, long random) {
    int height = Math.min(LEVELS, 1 + Long.numberOfLeadingZeros(random) / 2);
    int node = end + height;
    end = node + entry.length;
    int[] array = nodes;
    if (end > array.length) {
      array = Arrays.copyOf(array, Math.max(end, Math.min(maxWords, 2 * array.length)));
      nodes = array;
    }
    System.arraycopy(entry, 0, array, node, entry.length);
    newestRevision = revision(entry, 0);
    // The node's links first hold its predecessors. It is then linked from the bottom up, because a
    // reader that reaches it on one level continues on the levels below.
    int before = HEAD;
    for (int level = LEVELS - 1; level >= 0; level--) {
      before = lastBefore(array, before, level, entry);
      if (level < height) {
        array[node - 1 - level] = before;
      }
    }
    for (int level = 0; level < height; level++) {
      int link = array[node - 1 - level] - 1 - level;
      array[node - 1 - level] = array[link];
      LINK.setRelease(array, link, node);
    }
  }

  /// A cursor at the first entry that is not below an [encoded][#encode] one.
  Cursor seek(int[] from) {
    int[] array = nodes;
    Cursor cursor = new Cursor(array, next(array, lastBefore(array, from), 0));
    // The writer may have inserted smaller entries since the search.
    while (cursor.hasEntry() && compare(array, cursor.node, from, 0) < 0) {
      cursor.advance();
    }
    return cursor;
  }

  /// A cursor at the last entry below an [encoded][#encode] one.
  ///
  /// @param end null for the last of all entries
  Cursor seekBefore(int @Nullable [] end) {
    int[] array = nodes;
    int last = lastBefore(array, end);
    return new Cursor(array, last == HEAD ? NONE : last);
  }

  private static int lastBefore(int[] array, int @Nullable [] entry) {
    int before = HEAD;
    for (int level = LEVELS - 1; level >= 0; level--) {
      before = lastBefore(array, before, level, entry);
    }
    return before;
  }

  private static int lastBefore(int[] array, int start, int level, int @Nullable [] entry) {
    int before = start;
    int next = next(array, before, level);
    while (next != NONE && (entry == null || compare(array, next, entry, 0) < 0)) {
      before = next;
      next = next(array, before, level);
    }
    return before;
  }

  private static int next(int[] array, int node, int level) {
    return (int) LINK.getAcquire(array, node - 1 - level);
  }

  private static int compare(int[] left, int leftAt, int[] right, int rightAt) {
    int leftLength = left[leftAt + KEY_LENGTH];
    int rightLength = right[rightAt + KEY_LENGTH];
    int keyEnd = KEY + wordsOf(Math.min(leftLength, rightLength));
    for (int i = KEY; i < keyEnd; i++) {
      if (left[leftAt + i] != right[rightAt + i]) {
        return Integer.compareUnsigned(left[leftAt + i], right[rightAt + i]);
      }
    }
    if (leftLength != rightLength) {
      return leftLength - rightLength;
    }
    int order = Long.compare(revision(left, leftAt), revision(right, rightAt));
    return order != 0 ? order : Integer.compare(left[leftAt + ORDINAL], right[rightAt + ORDINAL]);
  }

  private static long revision(int[] array, int node) {
    return ((long) array[node] << Integer.SIZE) | Integer.toUnsignedLong(array[node + 1]);
  }

  private static int wordsOf(int bytes) {
    return (bytes + Integer.BYTES - 1) / Integer.BYTES;
  }

  private static int shiftOf(int byteIndex) {
    return Byte.SIZE * (Integer.BYTES - 1 - byteIndex % Integer.BYTES);
  }

  /// Reads entries in ascending order. Used by one thread.
  static final class Cursor {
    private final int[] array;
    private int node;

    private Cursor(int[] array, int node) {
      this.array = array;
      this.node = node;
    }

    boolean hasEntry() {
      return node != NONE;
    }

    void advance() {
      node = next(array, node, 0);
    }

    boolean isBefore(Cursor other) {
      return compare(array, node, other.array, other.node) < 0;
    }

    IndexEntry entry() {
      byte[] key = new byte[array[node + KEY_LENGTH]];
      for (int i = 0; i < key.length; i++) {
        key[i] = (byte) (array[node + KEY + i / Integer.BYTES] >>> shiftOf(i));
      }
      return new IndexEntry(
          Bytes.wrap(key), new Position(revision(array, node), array[node + ORDINAL]));
    }
  }
}

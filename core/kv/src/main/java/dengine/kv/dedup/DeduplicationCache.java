package dengine.kv.dedup;

import dengine.api.Swap;
import dengine.api.TransactionResult;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Caches the results of a client's writes until the client acknowledges them, so that a retry
/// returns the original result.
///
/// A failed compare-and-swap is cached too: a delayed attempt must not succeed after the client was
/// told that it failed. Each result is a revision and a kind, packed into one `long`. Errors and
/// the reads of transactions are not cached.
public final class DeduplicationCache {

  /// The maximum span of write numbers, from the oldest unacknowledged one to the newest.
  static final int MAX_UNACKNOWLEDGED = 4096;

  /// The highest number that a client can acknowledge. Counting on from it cannot overflow.
  static final long MAX_ACKNOWLEDGED = 1L << 62;

  /// The maximum length of [#encode].
  public static final int MAX_ENCODED_BYTES = (1 + MAX_UNACKNOWLEDGED) * 2 * Long.BYTES;

  private static final int KIND_BITS = 3;
  private static final long WRITTEN = 0;
  private static final long SWAPPED = 1;
  private static final long COMMITTED = 2;
  private static final long ALTERNATIVE = 3;

  /// Added to the last two if the transaction has read something.
  private static final long WITH_READS = 2;

  private static final long NOT_SWAPPED = 6;

  private static final int FIRST = 16;

  /// The client has the responses to all writes up to this number.
  private long acknowledged;

  /// A ring of results, indexed by write number; 0 for none. The length is a power of 2.
  private long[] slots = new long[FIRST];

  private long digest;

  private final long owner;

  public DeduplicationCache(long owner) {
    this.owner = owner;
  }

  /// Whose writes these are, see [dengine.kv.command.WriteId#owner].
  public long owner() {
    return owner;
  }

  /// A digest of all cached results; 0 if there are none.
  public long digest() {
    return digest + mix(acknowledged, owner);
  }

  private static long mix(long number, long result) {
    long mixed = (number * 0x9e3779b97f4a7c15L ^ result) * 0xff51afd7ed558ccdL;
    return mixed ^ (mixed >>> 32);
  }

  /// Bytes of memory.
  public long bytes() {
    return (long) slots.length * Long.BYTES;
  }

  /// What [#bytes] is at least, once this many numbers are unacknowledged.
  public static long bytesFor(long unacknowledged) {
    int needed = Math.clamp(unacknowledged, FIRST, MAX_UNACKNOWLEDGED);
    return (long) Integer.highestOneBit(2 * needed - 1) * Long.BYTES;
  }

  /// Drops the results that the client has acknowledged.
  void acknowledge(long upTo) {
    long last = Math.min(upTo, acknowledged + slots.length);
    for (long number = acknowledged + 1; number <= last; number++) {
      set(number, 0);
    }
    acknowledged = Math.max(acknowledged, upTo);
  }

  /// Whether a number can be a new one or a known one.
  boolean isExpected(long number) {
    return number > acknowledged && number - acknowledged <= MAX_UNACKNOWLEDGED;
  }

  private void set(long number, long result) {
    int slot = (int) (number & (slots.length - 1));
    if (slots[slot] != 0) {
      digest -= mix(number, slots[slot]);
    }
    slots[slot] = result;
    if (result != 0) {
      digest += mix(number, result);
    }
  }

  /// The result of a write; null if there is none.
  @Nullable Object find(long number) {
    if (number - acknowledged > slots.length) {
      return null;
    }
    long result = slots[(int) (number & (slots.length - 1))];
    if (result == 0) {
      return null;
    }
    long revision = result >>> KIND_BITS;
    long kind = result & ((1 << KIND_BITS) - 1);
    if (kind == WRITTEN) {
      return revision;
    }
    return kind == SWAPPED || kind == NOT_SWAPPED
        ? new Swap(kind == SWAPPED, revision)
        : kind <= ALTERNATIVE
            ? new TransactionResult(kind == COMMITTED, revision, List.of())
            : new EvictedResult(kind == COMMITTED + WITH_READS, revision);
  }

  /// Remembers the result of a write, unless it is an error.
  void remember(long number, Object result) {
    long packed =
        switch (result) {
          case Long revision -> revision << KIND_BITS | WRITTEN;
          case Swap swap ->
              swap.revision() << KIND_BITS | (swap.succeeded() ? SWAPPED : NOT_SWAPPED);
          case TransactionResult done ->
              done.revision() << KIND_BITS
                  | (done.succeeded() ? COMMITTED : ALTERNATIVE) + (hasRead(done) ? WITH_READS : 0);
          // The same as on a node that had the memory for the result.
          case EvictedResult lost ->
              lost.revision() << KIND_BITS
                  | (lost.succeeded() ? COMMITTED : ALTERNATIVE) + WITH_READS;
          default -> 0;
        };
    if (packed != 0) {
      while (number - acknowledged > slots.length) {
        grow();
      }
      set(number, packed);
    }
  }

  static boolean hasRead(TransactionResult result) {
    return !result.found().isEmpty()
        || !result.ranges().isEmpty()
        || !result.removed().isEmpty()
        || !result.nested().isEmpty();
  }

  private void grow() {
    long[] old = slots;
    slots = new long[2 * old.length];
    for (long number = acknowledged + 1; number <= acknowledged + old.length; number++) {
      slots[(int) (number & (slots.length - 1))] = old[(int) (number & (old.length - 1))];
    }
  }

  /// The stored form: the owner if there is one, the last acknowledged number, and the number and
  /// result of each cached write.
  public byte[] encode() {
    int count = (int) Arrays.stream(slots).filter(result -> result != 0).count();
    ByteBuffer out = ByteBuffer.allocate(((owner == 0 ? 1 : 2) + 2 * count) * Long.BYTES);
    if (owner != 0) {
      out.putLong(owner);
    }
    out.putLong(acknowledged);
    for (long number = acknowledged + 1; number <= acknowledged + slots.length; number++) {
      long result = slots[(int) (number & (slots.length - 1))];
      if (result != 0) {
        out.putLong(number).putLong(result);
      }
    }
    return out.array();
  }

  /// Reads what [#encode] wrote.
  ///
  /// @return null if these bytes are not exactly that
  public static @Nullable DeduplicationCache decode(byte[] encoded) {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    boolean hasOwner = encoded.length > 0 && encoded.length % (2 * Long.BYTES) == 0;
    DeduplicationCache read = new DeduplicationCache(hasOwner ? in.getLong() : 0);
    try {
      read.acknowledged = in.getLong();
      if (read.acknowledged < 0
          || read.acknowledged > MAX_ACKNOWLEDGED
          || (hasOwner && read.owner == 0)) {
        return null;
      }
      long previous = read.acknowledged;
      while (in.hasRemaining()) {
        long number = in.getLong();
        long result = in.getLong();
        if (number <= previous || !read.isExpected(number) || result >>> KIND_BITS == 0) {
          return null;
        }
        while (number - read.acknowledged > read.slots.length) {
          read.grow();
        }
        read.set(number, result);
        previous = number;
      }
    } catch (BufferUnderflowException truncated) {
      return null;
    }
    return read;
  }
}

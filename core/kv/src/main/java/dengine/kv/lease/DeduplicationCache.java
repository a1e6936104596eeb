package dengine.kv.lease;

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
final class DeduplicationCache {

  /// The maximum span of write numbers, from the oldest unacknowledged one to the newest.
  static final int MAX_UNACKNOWLEDGED = 4096;

  /// The highest number that a client can have the answer of: counting on from it cannot overflow.
  static final long HIGHEST = 1L << 62;

  private static final int KIND_BITS = 3;
  private static final long WRITTEN = 0;
  private static final long SWAPPED = 1;
  private static final long COMMITTED = 2;
  private static final long ALTERNATIVE = 3;

  /// Added to the last two if the transaction has read something.
  private static final long WITH_READS = 2;

  private static final long NOT_SWAPPED = 6;

  private static final int FIRST = 16;

  /// The client has the answers of all numbers up to this one.
  private long answered;

  /// The answer of a number is at its remainder by the length, a power of 2; 0 for none.
  private long[] slots = new long[FIRST];

  private long digest;

  /// Whose writes these are, see [NumberedCommand#owner].
  final long owner;

  DeduplicationCache(long owner) {
    this.owner = owner;
  }

  /// A digest of all cached results; 0 if there are none.
  long digest() {
    return digest + mix(answered, owner);
  }

  private static long mix(long number, long answer) {
    long mixed = (number * 0x9e3779b97f4a7c15L ^ answer) * 0xff51afd7ed558ccdL;
    return mixed ^ (mixed >>> 32);
  }

  /// Bytes of memory.
  long bytes() {
    return (long) slots.length * Long.BYTES;
  }

  /// What [#bytes] is at least, once this many numbers are unacknowledged.
  static long bytesFor(long unacknowledged) {
    int needed = Math.clamp(unacknowledged, FIRST, MAX_UNACKNOWLEDGED);
    return (long) Integer.highestOneBit(2 * needed - 1) * Long.BYTES;
  }

  /// Drops the results that the client has acknowledged.
  void forget(long upTo) {
    long last = Math.min(upTo, answered + slots.length);
    for (long number = answered + 1; number <= last; number++) {
      set(number, 0);
    }
    answered = Math.max(answered, upTo);
  }

  /// Whether a number can be a new one or a known one.
  boolean isExpected(long number) {
    return number > answered && number - answered <= MAX_UNACKNOWLEDGED;
  }

  private void set(long number, long answer) {
    int slot = (int) (number & (slots.length - 1));
    if (slots[slot] != 0) {
      digest -= mix(number, slots[slot]);
    }
    slots[slot] = answer;
    if (answer != 0) {
      digest += mix(number, answer);
    }
  }

  /// The answer that a write got; null if there is none.
  @Nullable Object find(long number) {
    if (number - answered > slots.length) {
      return null;
    }
    long answer = slots[(int) (number & (slots.length - 1))];
    if (answer == 0) {
      return null;
    }
    long revision = answer >>> KIND_BITS;
    long kind = answer & ((1 << KIND_BITS) - 1);
    if (kind == WRITTEN) {
      return revision;
    }
    return kind == SWAPPED || kind == NOT_SWAPPED
        ? new Swap(kind == SWAPPED, revision)
        : kind <= ALTERNATIVE
            ? new TransactionResult(kind == COMMITTED, revision, List.of())
            : new ForgottenReads(kind == COMMITTED + WITH_READS, revision);
  }

  /// Remembers the answer of a write, unless it is an error.
  void remember(long number, Object answer) {
    long packed =
        switch (answer) {
          case Long revision -> revision << KIND_BITS | WRITTEN;
          case Swap swap ->
              swap.revision() << KIND_BITS | (swap.succeeded() ? SWAPPED : NOT_SWAPPED);
          case TransactionResult result ->
              result.revision() << KIND_BITS
                  | (result.succeeded() ? COMMITTED : ALTERNATIVE)
                      + (hasRead(result) ? WITH_READS : 0);
          // The same as on a node that had the memory for the result.
          case ForgottenReads lost ->
              lost.revision() << KIND_BITS
                  | (lost.succeeded() ? COMMITTED : ALTERNATIVE) + WITH_READS;
          default -> 0;
        };
    if (packed != 0) {
      while (number - answered > slots.length) {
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
    for (long number = answered + 1; number <= answered + old.length; number++) {
      slots[(int) (number & (slots.length - 1))] = old[(int) (number & (old.length - 1))];
    }
  }

  /// The stored form: the owner if there is one, the last known number, and number and answer of
  /// each that is kept.
  byte[] encode() {
    int count = (int) Arrays.stream(slots).filter(answer -> answer != 0).count();
    ByteBuffer out = ByteBuffer.allocate(((owner == 0 ? 1 : 2) + 2 * count) * Long.BYTES);
    if (owner != 0) {
      out.putLong(owner);
    }
    out.putLong(answered);
    for (long number = answered + 1; number <= answered + slots.length; number++) {
      long answer = slots[(int) (number & (slots.length - 1))];
      if (answer != 0) {
        out.putLong(number).putLong(answer);
      }
    }
    return out.array();
  }

  /// Reads what [#encode] wrote.
  ///
  /// @return null if these bytes are not exactly that
  static @Nullable DeduplicationCache decode(byte[] encoded) {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    boolean hasOwner = encoded.length > 0 && encoded.length % (2 * Long.BYTES) == 0;
    DeduplicationCache read = new DeduplicationCache(hasOwner ? in.getLong() : 0);
    try {
      read.answered = in.getLong();
      if (read.answered < 0 || read.answered > HIGHEST || (hasOwner && read.owner == 0)) {
        return null;
      }
      long previous = read.answered;
      while (in.hasRemaining()) {
        long number = in.getLong();
        long answer = in.getLong();
        if (number <= previous || !read.isExpected(number) || answer >>> KIND_BITS == 0) {
          return null;
        }
        while (number - read.answered > read.slots.length) {
          read.grow();
        }
        read.set(number, answer);
        previous = number;
      }
    } catch (BufferUnderflowException cutOff) {
      return null;
    }
    return read;
  }
}

package dengine.kv.encoding;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.TimeToLive;
import dengine.api.expiry.Expiry;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A command for one key, read in place: its fields are offsets into the log entry, so applying it
/// copies only what is stored. The format, with big-endian integers:
///
/// ```
/// version  1 byte   1
/// kind     1 byte   1 put, 2 delete, 3 swap if absent, 4 swap if equal; plus 64 with a ttl
/// key      2 bytes  length, then the bytes. The empty key holds the access rules: a put or swap
///                   without a ttl changes them, and no request can name it
/// ttl      8 bytes  Expiry.encode(), at most LONGEST_TTL_MILLIS; omitted if the key never expires
/// expected 4 bytes  length, then the bytes      swap if equal only
/// value    4 bytes  length, then the bytes      not for delete
/// ```
///
/// Nothing may follow, so a command has exactly one encoded form. An instance can be reused for
/// another command, on the same thread.
public final class EncodedCommand {

  /// How the rejection of a command begins whose kind this release does not know.
  public static final String UNKNOWN_KIND = "unknown kind of command ";

  public static final byte PUT = 1;
  public static final byte DELETE = 2;
  public static final byte SWAP_IF_ABSENT = 3;
  public static final byte SWAP_IF_EQUAL = 4;

  /// Longest key that the format can carry, in bytes: the length has two bytes.
  public static final int LONGEST_KEY = 0xffff;

  /// Longest time to live, in milliseconds.
  public static final long LONGEST_TTL_MILLIS = TimeToLive.LONGEST.toMillis();

  /// The first byte of every command and header.
  public static final byte VERSION = 1;

  /// Added to the kind of a command with a time to live.
  public static final byte WITH_TTL = 0x40;

  /// Version, kind and length of the key.
  private static final int HEADER_BYTES = 2 + Short.BYTES;

  /// The length of a put without a time to live, excluding its key and value.
  public static final int PLAIN_PUT_BYTES = HEADER_BYTES + Integer.BYTES;

  private static final byte[] NOTHING = {};

  /// Holds the key and the expected value.
  public byte[] bytes = NOTHING;

  /// Holds the value.
  public byte[] valueBytes = NOTHING;

  public byte kind;
  public int keyAt;
  public int keyLength;
  public int expectedAt;
  public int expectedLength;
  public int valueAt;
  public int valueLength;
  public Expiry expiry = Expiry.NEVER;

  /// The written key's `StoredDeadline`. Not part of the bytes: the state machine computes it from
  /// [#expiry] when it applies the command.
  public long deadline;

  /// Where the command that is being parsed ends.
  private int end;

  public EncodedCommand() {}

  /// Whether the second byte of a command is that of one for a single key.
  public static boolean isOfOneKey(byte second) {
    int kindOfCommand = second & ~WITH_TTL;
    return kindOfCommand >= PUT && kindOfCommand <= SWAP_IF_EQUAL;
  }

  /// The key's length if the rest of the array is a valid put without a time to live; otherwise 0.
  public static int keyLengthOfPlainPut(byte[] encoded, int from) {
    int length = encoded.length - from;
    if (length < PLAIN_PUT_BYTES || encoded[from] != VERSION || encoded[from + 1] != PUT) {
      return 0;
    }
    int key = (short) BigEndian.SHORT.get(encoded, from + 2) & 0xffff;
    int value = length - PLAIN_PUT_BYTES - key;
    return value >= 0 && value == (int) BigEndian.INT.get(encoded, from + HEADER_BYTES + key)
        ? key
        : 0;
  }

  /// Whether this is a compare-and-swap.
  public boolean isSwap() {
    return kind == SWAP_IF_ABSENT || kind == SWAP_IF_EQUAL;
  }

  /// Reads the command that fills a range of an array. Allocates nothing unless it has a time to
  /// live, a lease or a fault.
  ///
  /// @return what is wrong with the bytes, or null; after a fault the fields mean nothing
  public @Nullable String parse(byte[] encoded, int from, int to) {
    end = to;
    valueBytes = encoded;
    bytes = encoded;
    expectedAt = 0;
    expectedLength = 0;
    valueAt = 0;
    valueLength = 0;
    expiry = Expiry.NEVER;
    deadline = 0;
    int length = end - from;
    if (length < HEADER_BYTES) {
      return "a command must have at least 5 bytes, but this one has " + length;
    }
    if (encoded[from] != VERSION) {
      return "format version " + (encoded[from] & 0xff) + " at byte 0, known: " + VERSION;
    }
    boolean hasTtl = (encoded[from + 1] & WITH_TTL) != 0;
    kind = (byte) (encoded[from + 1] & ~WITH_TTL);
    if (kind < PUT || kind > SWAP_IF_EQUAL || (hasTtl && kind == DELETE)) {
      return UNKNOWN_KIND + (encoded[from + 1] & 0xff) + " at byte 1";
    }
    keyLength = (short) BigEndian.SHORT.get(encoded, from + 2) & 0xffff;
    keyAt = from + HEADER_BYTES;
    if (keyLength == 0 && (hasTtl || kind == DELETE)) {
      return "empty key at byte 2";
    }
    if (keyLength > end - keyAt) {
      return beyondTheEnd("key", keyLength, 2);
    }
    return hasTtl ? parseTtl(keyAt + keyLength) : parseValues(keyAt + keyLength);
  }

  private @Nullable String parseTtl(int at) {
    if (end - at < Long.BYTES) {
      return "truncated at byte " + at + ", before the time to live";
    }
    long ttl = (long) BigEndian.LONG.get(bytes, at);
    expiry = Expiry.decode(ttl);
    if (!hasTtlField(expiry) || isTooLong(expiry)) {
      return "time to live of "
          + ttl
          + " ms at byte "
          + at
          + ", permitted: 1 to "
          + LONGEST_TTL_MILLIS;
    }
    return parseValues(at + Long.BYTES);
  }

  private @Nullable String parseValues(int start) {
    int at = start;
    if (kind == SWAP_IF_EQUAL) {
      if (end - at < Integer.BYTES) {
        return "truncated at byte " + at + ", before the expected value's length";
      }
      expectedLength = (int) BigEndian.INT.get(bytes, at);
      expectedAt = at + Integer.BYTES;
      if (expectedLength < 0 || expectedLength > end - expectedAt) {
        return beyondTheEnd("expected value", expectedLength, at);
      }
      at = expectedAt + expectedLength;
    }
    if (kind != DELETE) {
      if (end - at < Integer.BYTES) {
        return "truncated at byte " + at + ", before the value's length";
      }
      valueLength = (int) BigEndian.INT.get(bytes, at);
      valueAt = at + Integer.BYTES;
      if (valueLength < 0 || valueLength > end - valueAt) {
        return beyondTheEnd("value", valueLength, at);
      }
      at = valueAt + valueLength;
    }
    return at == end ? null : (end - at) + " unexpected trailing bytes, from byte " + at;
  }

  private String beyondTheEnd(String what, int claimed, int at) {
    return what
        + " of "
        + Integer.toUnsignedString(claimed)
        + " bytes claimed at byte "
        + at
        + " of "
        + end;
  }

  /// The result of an entry whose bytes are not a command: the client gets it instead of a
  /// revision.
  ///
  /// @param fault what [#parse] returned
  public static InvalidRequestException malformed(long revision, String fault) {
    return new InvalidRequestException("malformed command at revision " + revision + ": " + fault);
  }

  /// Stands for a put of a key and the value right behind it, as a snapshot has them.
  public void setPut(byte[] content, int keySize, int valueSize, long expiresAt) {
    bytes = content;
    valueBytes = content;
    kind = PUT;
    keyAt = 0;
    keyLength = keySize;
    valueAt = keySize;
    valueLength = valueSize;
    expiry = Expiry.NEVER;
    deadline = expiresAt;
  }

  /// Stands for a put within a transaction.
  public void setPut(Bytes key, Bytes value, Expiry keyExpiry) {
    setPut(key.unsafeArray(), key.length(), value.length(), 0);
    valueBytes = value.unsafeArray();
    valueAt = 0;
    expiry = keyExpiry;
  }

  /// Stands for a delete of a key.
  public void setDelete(byte[] key) {
    setPut(key, key.length, 0, 0);
    kind = DELETE;
  }

  /// A copy of the key.
  public Bytes key() {
    return copy(bytes, keyAt, keyLength);
  }

  /// A copy of the value.
  public Bytes value() {
    return copy(valueBytes, valueAt, valueLength);
  }

  /// A copy of the expected value of a swap.
  public Bytes expected() {
    return copy(bytes, expectedAt, expectedLength);
  }

  private static Bytes copy(byte[] source, int at, int length) {
    return Bytes.wrap(Arrays.copyOfRange(source, at, at + length));
  }

  /// Whether this is a time to live above [#LONGEST_TTL_MILLIS].
  public static boolean isTooLong(Expiry expiry) {
    return expiry instanceof Expiry.After(long millis) && millis > LONGEST_TTL_MILLIS;
  }

  private static boolean hasTtlField(Expiry expiry) {
    return !(expiry instanceof Expiry.Never);
  }

  /// The encoded length of a command.
  ///
  /// @param expectedSize negative unless it is a swap that expects a value
  /// @param valueSize negative for a delete
  public static long length(Bytes key, Expiry expiry, int expectedSize, int valueSize) {
    return (long) HEADER_BYTES
        + key.length()
        + (hasTtlField(expiry) ? Long.BYTES : 0)
        + (expectedSize < 0 ? 0 : (long) Integer.BYTES + expectedSize)
        + (valueSize < 0 ? 0 : (long) Integer.BYTES + valueSize);
  }
}

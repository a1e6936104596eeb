package dengine.kv.encoding;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.TimeToLive;
import dengine.api.expiry.Expiry;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// An encoded command read in place: a flyweight whose fields are offsets into the command's bytes,
/// so applying a command copies nothing but what is stored. [dengine.kv.Command] describes the
/// format.
///
/// One instance serves one command after the other, on one thread.
public final class EncodedCommand {

  public static final byte PUT = 1;
  public static final byte DELETE = 2;
  public static final byte SWAP_IF_ABSENT = 3;
  public static final byte SWAP_IF_EQUAL = 4;

  /// Longest key that the format can carry, in bytes: the length has two bytes.
  public static final int LONGEST_KEY = 0xffff;

  /// Longest time to live, in milliseconds.
  public static final long LONGEST_TTL_MILLIS = TimeToLive.LONGEST.toMillis();

  private static final byte VERSION = 1;

  /// Added to the kind of a command with a time to live.
  private static final byte WITH_TTL = 0x40;

  /// Version, kind and length of the key.
  private static final int HEADER_BYTES = 2 + Short.BYTES;

  private static final byte[] NOTHING = {};

  public byte[] bytes = NOTHING;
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

  public EncodedCommand() {}

  /// Whether the second byte of a command is that of one for a single key.
  public static boolean isOfOneKey(byte second) {
    int kindOfCommand = second & ~WITH_TTL;
    return kindOfCommand >= PUT && kindOfCommand <= SWAP_IF_EQUAL;
  }

  /// The first version of the state machine that can apply a command of any kind. Reads only the
  /// header. Bytes that no version accepts may yield either result.
  public static int requiredVersion(byte[] encoded) {
    if (encoded.length < 2 || encoded[0] != VERSION) {
      return 1;
    }
    if (!isOfOneKey(encoded[1])) {
      return 2;
    }
    if (encoded.length < HEADER_BYTES) {
      return 1;
    }
    int keyBytes = (short) BigEndian.SHORT.get(encoded, 2) & 0xffff;
    int ttlAt = HEADER_BYTES + keyBytes;
    // The empty key holds the access rules. A negative time to live means KEEP or a lease.
    boolean hasNegativeTtl =
        (encoded[1] & WITH_TTL) != 0 && ttlAt < encoded.length && encoded[ttlAt] < 0;
    return keyBytes == 0 || hasNegativeTtl ? 2 : 1;
  }

  /// Reads a command. Allocates nothing unless it has a time to live, a lease or a fault.
  ///
  /// @return what is wrong with the bytes, or null; after a fault the fields mean nothing
  public @Nullable String parse(byte[] encoded) {
    return parse(encoded, 0);
  }

  /// Reads a command that fills the array from this offset on.
  public @Nullable String parse(byte[] encoded, int from) {
    bytes = encoded;
    expectedAt = 0;
    expectedLength = 0;
    valueAt = 0;
    valueLength = 0;
    expiry = Expiry.NEVER;
    deadline = 0;
    int length = encoded.length - from;
    if (length < HEADER_BYTES) {
      return "a command must have at least 5 bytes, but this one has " + length;
    }
    if (encoded[from] != VERSION) {
      return "format version " + (encoded[from] & 0xff) + " at byte 0, known: " + VERSION;
    }
    boolean hasTtl = (encoded[from + 1] & WITH_TTL) != 0;
    kind = (byte) (encoded[from + 1] & ~WITH_TTL);
    if (kind < PUT || kind > SWAP_IF_EQUAL || (hasTtl && kind == DELETE)) {
      return "unknown kind of command " + (encoded[from + 1] & 0xff) + " at byte 1";
    }
    keyLength = (short) BigEndian.SHORT.get(encoded, from + 2) & 0xffff;
    keyAt = from + HEADER_BYTES;
    if (keyLength == 0 && (hasTtl || kind == DELETE)) {
      return "empty key at byte 2";
    }
    if (keyLength > encoded.length - keyAt) {
      return beyondTheEnd("key", keyLength, 2);
    }
    return hasTtl ? parseTtl(keyAt + keyLength) : parseValues(keyAt + keyLength);
  }

  private @Nullable String parseTtl(int at) {
    if (bytes.length - at < Long.BYTES) {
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
      if (bytes.length - at < Integer.BYTES) {
        return "truncated at byte " + at + ", before the expected value's length";
      }
      expectedLength = (int) BigEndian.INT.get(bytes, at);
      expectedAt = at + Integer.BYTES;
      if (expectedLength < 0 || expectedLength > bytes.length - expectedAt) {
        return beyondTheEnd("expected value", expectedLength, at);
      }
      at = expectedAt + expectedLength;
    }
    if (kind != DELETE) {
      if (bytes.length - at < Integer.BYTES) {
        return "truncated at byte " + at + ", before the value's length";
      }
      valueLength = (int) BigEndian.INT.get(bytes, at);
      valueAt = at + Integer.BYTES;
      if (valueLength < 0 || valueLength > bytes.length - valueAt) {
        return beyondTheEnd("value", valueLength, at);
      }
      at = valueAt + valueLength;
    }
    return at == bytes.length
        ? null
        : (bytes.length - at) + " unexpected trailing bytes, from byte " + at;
  }

  private String beyondTheEnd(String what, int claimed, int at) {
    return what
        + " of "
        + Integer.toUnsignedString(claimed)
        + " bytes claimed at byte "
        + at
        + " of "
        + bytes.length;
  }

  /// The result of an entry whose bytes are no command: the client gets it instead of a revision.
  ///
  /// @param fault what [#parse] returned
  public static InvalidRequestException malformed(long revision, String fault) {
    return new InvalidRequestException("malformed command at revision " + revision + ": " + fault);
  }

  /// Stands for a put of a key and the value right behind it, as a snapshot has them.
  public void setPut(byte[] content, int keyBytes, int valueBytes, long expiresAt) {
    bytes = content;
    kind = PUT;
    keyAt = 0;
    keyLength = keyBytes;
    valueAt = keyBytes;
    valueLength = valueBytes;
    expiry = Expiry.NEVER;
    deadline = expiresAt;
  }

  /// Stands for a delete of a key.
  public void setDelete(byte[] key) {
    setPut(key, key.length, 0, 0);
    kind = DELETE;
  }

  /// A copy of the key.
  public Bytes key() {
    return copy(keyAt, keyLength);
  }

  /// A copy of the value.
  public Bytes value() {
    return copy(valueAt, valueLength);
  }

  /// A copy of the expected value of a swap.
  public Bytes expected() {
    return copy(expectedAt, expectedLength);
  }

  private Bytes copy(int at, int length) {
    return Bytes.wrap(Arrays.copyOfRange(bytes, at, at + length));
  }

  /// Whether this is a time to live above [#LONGEST_TTL_MILLIS].
  public static boolean isTooLong(Expiry expiry) {
    return expiry instanceof Expiry.After(long millis) && millis > LONGEST_TTL_MILLIS;
  }

  private static boolean hasTtlField(Expiry expiry) {
    return !(expiry instanceof Expiry.Never);
  }

  /// Encoded length of version, kind, key and time to live.
  public static int lengthOfHead(Bytes key, Expiry expiry) {
    return HEADER_BYTES + key.length() + (hasTtlField(expiry) ? Long.BYTES : 0);
  }

  /// Encoded length of a value.
  public static int lengthOfValue(Bytes value) {
    return Integer.BYTES + value.length();
  }

  /// Writes version, kind, key and time to live.
  ///
  /// @return where to go on
  public static int writeHead(byte[] target, byte kind, Bytes key, Expiry expiry) {
    int length = key.length();
    // A length that does not fit its two bytes would come back as another key; and the rules of
    // access, which the empty key has, are never deleted and do not expire.
    if (length > LONGEST_KEY || (length == 0 && (kind == DELETE || hasTtlField(expiry)))) {
      throw new IllegalArgumentException(
          "key bytes = " + length + ", permitted: 1 to " + LONGEST_KEY);
    }
    if (isTooLong(expiry)) {
      throw new IllegalArgumentException(
          "ttl = " + expiry.encode() + " ms, permitted: 0 to " + LONGEST_TTL_MILLIS);
    }
    target[0] = VERSION;
    target[1] = hasTtlField(expiry) ? (byte) (kind | WITH_TTL) : kind;
    BigEndian.SHORT.set(target, 2, (short) length);
    int at = copy(target, HEADER_BYTES, key);
    if (hasTtlField(expiry)) {
      BigEndian.LONG.set(target, at, expiry.encode());
      at += Long.BYTES;
    }
    return at;
  }

  /// Writes length and bytes of a value.
  ///
  /// @return where to go on
  public static int writeValue(byte[] target, int at, Bytes value) {
    BigEndian.INT.set(target, at, value.length());
    return copy(target, at + Integer.BYTES, value);
  }

  private static int copy(byte[] target, int at, Bytes source) {
    System.arraycopy(source.unsafeArray(), 0, target, at, source.length());
    return at + source.length();
  }
}

package dengine.kv.command;

import static dengine.kv.encoding.EncodedCommand.VERSION;

import dengine.api.InvalidRequestException;
import dengine.kv.encoding.BigEndian;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.rows.RowBatch;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A command of the key-value store, as a view of its log entry. The entry has two optional headers
/// and a body. Each begins with the version 1 and a kind, one byte each. Integers are big-endian:
///
/// ```
/// caller    kind 5       user          2 bytes length, then UTF-8; empty if not authenticated
///                        generation    8 bytes, of the user's account
/// write id  kind 9, 10   session, number and acknowledged, 8 bytes each
///                        owner         8 bytes, kind 10 only
/// body      kind 1 to 4  see EncodedCommand
///           kind 6       see TransactionCodec
///           kind 7       see LeaseCodec
///           kind 8       revision      8 bytes, then a byte 1 if the compaction is automatic
///           kind 11      see RowBatch
/// ```
///
/// Any bytes can be parsed: those that are not a command yield [Action.Malformed]. The body is
/// parsed on first use, and at most once. Not thread-safe.
public final class LogCommand {

  static final byte CALLER = 5;
  static final byte TRANSACTION = 6;
  static final byte LEASE = 7;
  static final byte COMPACTION = 8;
  static final byte WRITE_ID = 9;
  static final byte WRITE_ID_WITH_OWNER = 10;
  static final byte AUTOMATIC = 1;

  /// The version and the kind.
  private static final int HEAD_BYTES = 2;

  private static final int USER_AT = HEAD_BYTES + Short.BYTES;
  private static final int WRITE_ID_BYTES = HEAD_BYTES + 3 * Long.BYTES;
  private static final int COMPACTION_BYTES = HEAD_BYTES + Long.BYTES;

  private final byte[] bytes;

  /// Where the caller's header ends; 0 without one.
  private final int idAt;

  private final int bodyAt;
  private @Nullable Action action;

  private LogCommand(byte[] bytes, int idAt) {
    this.bytes = bytes;
    this.idAt = idAt;
    this.bodyAt =
        begins(idAt, WRITE_ID, WRITE_ID_BYTES + 1)
            ? idAt + WRITE_ID_BYTES
            : begins(idAt, WRITE_ID_WITH_OWNER, WRITE_ID_BYTES + Long.BYTES + 1)
                ? idAt + WRITE_ID_BYTES + Long.BYTES
                : idAt;
  }

  /// Parses the payload of a log entry, without copying it.
  public static LogCommand parse(byte[] entry) {
    return new LogCommand(entry, callerBytes(entry));
  }

  private static int callerBytes(byte[] entry) {
    if (entry.length < USER_AT + Long.BYTES || entry[0] != VERSION || entry[1] != CALLER) {
      return 0;
    }
    // If the name's length is wrong, nothing remains for the body, which makes it malformed.
    int userBytes = (short) BigEndian.SHORT.get(entry, HEAD_BYTES) & 0xffff;
    return Math.min(USER_AT + userBytes + Long.BYTES, entry.length);
  }

  /// Like [#parse], but an entry that names a caller is malformed.
  public static LogCommand parseWithoutCaller(byte[] entry) {
    return new LogCommand(entry, 0);
  }

  /// Whether permissions apply. A command without a caller comes from the application.
  public boolean hasCaller() {
    return idAt > 0;
  }

  /// The name of the [caller][#hasCaller]; empty if it is not authenticated.
  public String user() {
    int length = idAt - USER_AT - Long.BYTES;
    return length == 0 ? "" : new String(bytes, USER_AT, length, StandardCharsets.UTF_8);
  }

  /// The generation of the [caller's][#hasCaller] account.
  public long generation() {
    return longAt(idAt - Long.BYTES);
  }

  /// Null unless this is a deduplicated write.
  public @Nullable WriteId writeId() {
    if (bodyAt == idAt || !writesKeys()) {
      return null;
    }
    int at = idAt + HEAD_BYTES;
    long owner = bytes[idAt + 1] == WRITE_ID ? 0 : longAt(idAt + WRITE_ID_BYTES);
    return new WriteId(longAt(at), longAt(at + Long.BYTES), longAt(at + 2 * Long.BYTES), owner);
  }

  /// What the command does.
  public Action action() {
    Action known = action;
    if (known == null) {
      known = parseBody();
      action = known;
    }
    return known;
  }

  /// Whether the body has the kind of a transaction, whose [#action] takes time and memory in
  /// proportion to its [#bodyLength].
  public boolean isTransaction() {
    return begins(bodyAt, TRANSACTION, HEAD_BYTES + 1);
  }

  /// Whether the body has the kind of an [Action.ChangeRows].
  public boolean changesRows() {
    return begins(bodyAt, RowBatch.KIND, HEAD_BYTES + 1);
  }

  /// Whether the body has the kind of an [Action.WriteKey].
  public boolean isOfOneKey() {
    return bodyLength() >= HEAD_BYTES && EncodedCommand.isOfOneKey(bytes[bodyAt + 1]);
  }

  /// The key's length if this puts a user's key without a time to live; otherwise 0. Unlike
  /// [#action], it allocates nothing, for the checks that precede every write.
  public int keyLengthOfPlainPut() {
    return EncodedCommand.keyLengthOfPlainPut(bytes, bodyAt);
  }

  public int bodyLength() {
    return bytes.length - bodyAt;
  }

  /// The command without its headers. Copies it if it has any.
  public byte[] body() {
    return from(bodyAt);
  }

  /// The command without its caller. Copies it if it has one.
  public byte[] withoutCaller() {
    return from(idAt);
  }

  private byte[] from(int start) {
    return start == 0 ? bytes : Arrays.copyOfRange(bytes, start, bytes.length);
  }

  private Action parseBody() {
    if (bodyAt > idAt && !writesKeys()) {
      return new Action.Malformed("invalid deduplicated write");
    }
    if (isTransaction()) {
      return parseWith(source -> new Action.Commit(TransactionCodec.read(source)));
    }
    if (begins(bodyAt, LEASE, LeaseCodec.HEAD_BYTES + 1)) {
      return parseWith(source -> new Action.Lease(LeaseCodec.read(source)));
    }
    if (changesRows()) {
      return parseWith(source -> new Action.ChangeRows(RowBatch.read(source)));
    }
    boolean automatic =
        bodyLength() == COMPACTION_BYTES + 1 && bytes[bytes.length - 1] == AUTOMATIC;
    if (begins(bodyAt, COMPACTION, COMPACTION_BYTES)
        && (automatic || bodyLength() == COMPACTION_BYTES)) {
      return new Action.Compact(longAt(bodyAt + HEAD_BYTES), automatic);
    }
    EncodedCommand write = new EncodedCommand();
    String fault = write.parse(bytes, bodyAt, bytes.length);
    return fault == null ? new Action.WriteKey(write) : new Action.Malformed(fault);
  }

  private Action parseWith(Function<ByteBuffer, Action> codec) {
    ByteBuffer source = ByteBuffer.wrap(bytes).position(bodyAt + HEAD_BYTES);
    try {
      Action parsed = codec.apply(source);
      return source.hasRemaining()
          ? new Action.Malformed(
              source.remaining() + " unexpected trailing bytes, from byte " + source.position())
          : parsed;
    } catch (BufferUnderflowException truncated) {
      return new Action.Malformed("truncated after byte " + source.position());
    } catch (InvalidRequestException invalid) {
      return new Action.Malformed(invalid.getMessage() + " before byte " + source.position());
    } catch (FormatException malformed) {
      return new Action.Malformed(String.valueOf(malformed.getMessage()));
    }
  }

  /// Whether the body begins like a transaction, or like a write of a user's key. Only those can be
  /// deduplicated.
  private boolean writesKeys() {
    return isTransaction()
        || (bodyLength() > 3 && isOfOneKey() && (bytes[bodyAt + 2] != 0 || bytes[bodyAt + 3] != 0));
  }

  private boolean begins(int at, byte kind, int minBytes) {
    return bytes.length - at >= minBytes && bytes[at] == VERSION && bytes[at + 1] == kind;
  }

  private long longAt(int at) {
    return (long) BigEndian.LONG.get(bytes, at);
  }
}

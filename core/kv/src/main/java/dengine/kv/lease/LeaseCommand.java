package dengine.kv.lease;

import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.kv.Limits;
import dengine.kv.MalformedCommandException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The log entry for a key lease request. Integers are big-endian:
///
/// ```
/// version   1 byte   1
/// kind      1 byte   7
/// request   1 byte   1 grant, 2 renew, 3 revoke, 4 inspect
/// number    4 bytes  of leases: more than one to renew only
/// each      8 bytes  its id, above 0
/// ttl       8 bytes  milliseconds; to grant only
/// ```
///
/// Inspecting a lease goes through the log as well, because the cluster time is known only there.
///
/// @param request never [LeaseRequest.ListAll]
public record LeaseCommand(LeaseRequest request) {

  private static final byte VERSION = 1;
  private static final byte KIND = 7;
  private static final int HEAD_BYTES = 3 + Integer.BYTES;

  private static final byte GRANT = 1;
  private static final byte RENEW = 2;
  private static final byte REVOKE = 3;
  private static final byte INSPECT = 4;

  /// Whether these bytes are a request about leases.
  public static boolean is(byte[] encoded) {
    return encoded.length > HEAD_BYTES && encoded[0] == VERSION && encoded[1] == KIND;
  }

  /// Whether this request ends a lease, and removes its keys.
  public static boolean endsOne(byte[] encoded) {
    return encoded[2] == REVOKE;
  }

  /// By how much this request enlarges the state.
  public static long growth(byte[] encoded) {
    return encoded[2] == GRANT ? LeaseTable.LEASE_BYTES : 0;
  }

  /// The encoded form.
  ///
  /// @throws InvalidRequestException if the id or the TTL is out of range
  public byte[] encode() {
    return switch (request) {
      case LeaseRequest.Grant(long id, Duration ttl) ->
          encode(GRANT, List.of(id), Long.BYTES).putLong(millis(ttl)).array();
      case LeaseRequest.Renew(List<Long> ids) -> encode(RENEW, ids, 0).array();
      case LeaseRequest.Revoke(long id) -> encode(REVOKE, List.of(id), 0).array();
      case LeaseRequest.Inspect(long id, var unusedWithKeys) ->
          encode(INSPECT, List.of(id), 0).array();
      case LeaseRequest.ListAll unused ->
          throw new IllegalStateException("listing leases is a read, not a log command");
    };
  }

  /// Encodes the renewal of any number of leases, in commands of at most `maxBytes`.
  public static List<byte[]> renewals(List<Long> ids, int maxBytes) {
    int each = Math.clamp((maxBytes - HEAD_BYTES) / Long.BYTES, 1, LeaseRequest.MOST_RENEWED);
    List<byte[]> commands = new ArrayList<>();
    for (int from = 0; from < ids.size(); from += each) {
      commands.add(encode(RENEW, ids.subList(from, Math.min(ids.size(), from + each)), 0).array());
    }
    return commands;
  }

  private static ByteBuffer encode(byte what, List<Long> ids, int more) {
    ByteBuffer target = ByteBuffer.allocate(HEAD_BYTES + Long.BYTES * ids.size() + more);
    target.put(VERSION).put(KIND).put(what).putInt(ids.size());
    for (long id : ids) {
      if (id < 1) {
        throw new InvalidRequestException("lease", id, "above 0");
      }
      target.putLong(id);
    }
    return target;
  }

  private static long millis(Duration ttl) {
    if (ttl.compareTo(Duration.ofMillis(Limits.LONGEST_TTL_MILLIS)) > 0) {
      throw new InvalidRequestException(
          "time to live of a lease", ttl, "at most " + Limits.LONGEST_TTL_MILLIS + " ms");
    }
    return Math.max(1, ttl.toMillis());
  }

  /// Reads an encoded request.
  ///
  /// @throws MalformedCommandException if these bytes are not exactly one
  public static LeaseCommand decode(byte[] encoded) {
    if (!is(encoded)) {
      throw new MalformedCommandException("not a lease request");
    }
    ByteBuffer source = ByteBuffer.wrap(encoded, 2, encoded.length - 2);
    try {
      byte what = source.get();
      List<Long> ids = ids(source, what == RENEW ? LeaseRequest.MOST_RENEWED : 1);
      LeaseRequest request =
          switch (what) {
            case GRANT -> new LeaseRequest.Grant(ids.getFirst(), timeToLive(source.getLong()));
            case RENEW -> new LeaseRequest.Renew(ids);
            case REVOKE -> new LeaseRequest.Revoke(ids.getFirst());
            case INSPECT -> new LeaseRequest.Inspect(ids.getFirst());
            default ->
                throw new MalformedCommandException("unknown request " + what + " at byte 2");
          };
      if (source.hasRemaining()) {
        throw new MalformedCommandException(
            source.remaining() + " unexpected trailing bytes, from byte " + source.position());
      }
      return new LeaseCommand(request);
    } catch (BufferUnderflowException cutOff) {
      throw new MalformedCommandException("truncated after byte " + source.position());
    }
  }

  private static List<Long> ids(ByteBuffer source, int most) {
    int count = source.getInt();
    if (count < 1 || count > most) {
      throw new MalformedCommandException(count + " leases at byte 3, permitted: 1 to " + most);
    }
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      long id = source.getLong();
      if (id < 1) {
        throw new MalformedCommandException("lease " + id + " before byte " + source.position());
      }
      ids.add(id);
    }
    return ids;
  }

  private static Duration timeToLive(long millis) {
    if (millis < 1 || millis > Limits.LONGEST_TTL_MILLIS) {
      throw new MalformedCommandException("a lease of " + millis + " ms");
    }
    return Duration.ofMillis(millis);
  }
}

package dengine.kv.command;

import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.kv.encoding.EncodedCommand;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Reads and writes the body of a key lease request:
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
final class LeaseCodec {

  /// The bytes before the first id.
  static final int HEAD_BYTES = 3 + Integer.BYTES;

  private static final byte GRANT = 1;
  private static final byte RENEW = 2;
  private static final byte REVOKE = 3;
  private static final byte INSPECT = 4;

  private LeaseCodec() {}

  /// @throws InvalidRequestException if an id or the TTL is out of range
  static void write(Output out, LeaseRequest request) {
    switch (request) {
      case LeaseRequest.Grant(long id, Duration ttl) ->
          write(out, GRANT, List.of(id)).writeLong(millis(ttl));
      case LeaseRequest.Renew(List<Long> ids) -> write(out, RENEW, ids);
      case LeaseRequest.Revoke(long id) -> write(out, REVOKE, List.of(id));
      case LeaseRequest.Inspect inspect -> write(out, INSPECT, List.of(inspect.id()));
      case LeaseRequest.ListAll unused ->
          throw new IllegalStateException("listing leases is a read, not a log command");
    }
  }

  private static Output write(Output out, byte request, List<Long> ids) {
    out.writeByte(request).writeInt(ids.size());
    for (long id : ids) {
      if (id < 1) {
        throw new InvalidRequestException("lease", id, "above 0");
      }
      out.writeLong(id);
    }
    return out;
  }

  private static long millis(Duration ttl) {
    if (ttl.compareTo(Duration.ofMillis(EncodedCommand.LONGEST_TTL_MILLIS)) > 0) {
      throw new InvalidRequestException(
          "time to live of a lease", ttl, "at most " + EncodedCommand.LONGEST_TTL_MILLIS + " ms");
    }
    return Math.max(1, ttl.toMillis());
  }

  static LeaseRequest read(ByteBuffer source) {
    int at = source.position();
    byte request = source.get();
    List<Long> ids = ids(source, request == RENEW ? LeaseRequest.MOST_RENEWED : 1);
    return switch (request) {
      case GRANT -> new LeaseRequest.Grant(ids.getFirst(), timeToLive(source.getLong()));
      case RENEW -> new LeaseRequest.Renew(ids);
      case REVOKE -> new LeaseRequest.Revoke(ids.getFirst());
      case INSPECT -> new LeaseRequest.Inspect(ids.getFirst());
      default -> throw new FormatException("unknown request " + request + " at byte " + at);
    };
  }

  private static List<Long> ids(ByteBuffer source, int max) {
    int count = source.getInt();
    if (count < 1 || count > max) {
      throw new FormatException(count + " leases, permitted: 1 to " + max);
    }
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      long id = source.getLong();
      if (id < 1) {
        throw new FormatException("lease " + id + " before byte " + source.position());
      }
      ids.add(id);
    }
    return ids;
  }

  private static Duration timeToLive(long millis) {
    if (millis < 1 || millis > EncodedCommand.LONGEST_TTL_MILLIS) {
      throw new FormatException("a lease of " + millis + " ms");
    }
    return Duration.ofMillis(millis);
  }
}

package dengine.grpc.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.TimeToLive;
import dengine.api.expiry.Expiry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Converts values between protobuf messages and the API's types.
public final class ProtoValues {

  private ProtoValues() {}

  public static Scan scan(
      ByteString prefix, Optional<ByteString> from, int limit, ReadPolicy policy) {
    // Numbers on the wire are unsigned: one that does not fit into an int exceeds every limit.
    int max = limit == 0 ? Scan.MAX_LIMIT : limit < 0 ? Integer.MAX_VALUE : limit;
    return new Scan(bytes(prefix), from.map(ProtoValues::bytes), max, policy);
  }

  /// Checks a revision.
  ///
  /// @throws InvalidRequestException if it is out of range; numbers on the wire are unsigned
  public static long revision(long asked) {
    if (asked < 0) {
      throw new InvalidRequestException(
          "min_revision", Long.toUnsignedString(asked), "0 to " + Long.MAX_VALUE);
    }
    return asked;
  }

  public static List<Bytes> keys(List<ByteString> keys) {
    List<Bytes> all = new ArrayList<>(keys.size());
    for (ByteString key : keys) {
      all.add(bytes(key));
    }
    return all;
  }

  /// Checks a time to live.
  ///
  /// @throws InvalidRequestException if it is out of range; numbers on the wire are unsigned
  public static Duration ttl(Duration asked) {
    return Duration.ofMillis(TimeToLive.millis(asked));
  }

  /// Decodes and checks an expiry of the native protocol.
  ///
  /// @throws InvalidRequestException if it is a time to live above the maximum
  public static Expiry expiry(long encoded) {
    Expiry expiry = Expiry.decode(encoded);
    return expiry instanceof Expiry.After(long millis) ? after(Duration.ofMillis(millis)) : expiry;
  }

  /// Checks a time to live in unsigned seconds, where 0 means that the key never expires.
  ///
  /// @throws InvalidRequestException if it is above the maximum
  public static Expiry expiryInSeconds(long seconds) {
    if (seconds == 0) {
      return Expiry.NEVER;
    }
    Duration ttl = Duration.ofSeconds(seconds);
    // 2^63 seconds happens to equal KEEP, but is out of range like any other negative duration.
    return after(ttl.equals(TimeToLive.KEEP) ? Duration.ofMillis(-1) : ttl);
  }

  private static Expiry after(Duration ttl) {
    return new Expiry.After(TimeToLive.millis(ttl));
  }

  public static Bytes bytes(ByteString content) {
    return Bytes.wrap(content.toByteArray());
  }

  /// Wraps the array without a copy: neither side changes it.
  public static ByteString byteString(Bytes content) {
    return UnsafeByteOperations.unsafeWrap(content.unsafeArray());
  }
}

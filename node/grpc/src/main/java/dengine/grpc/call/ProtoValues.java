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
    int most = limit == 0 ? Scan.MAX_LIMIT : limit < 0 ? Integer.MAX_VALUE : limit;
    return new Scan(bytes(prefix), from.map(ProtoValues::bytes), most, policy);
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

  /// Checks the encoded [Expiry] of our own protocol, and converts it for the public API.
  public static Duration ttlMillis(long asked) {
    return switch (Expiry.decode(asked)) {
      case Expiry.Never _, Expiry.After _ -> ttl(Duration.ofMillis(asked));
      case Expiry.Keep _ -> TimeToLive.KEEP;
      case Expiry.WithLease(long lease) -> TimeToLive.of(lease);
    };
  }

  public static Bytes bytes(ByteString content) {
    return Bytes.wrap(content.toByteArray());
  }

  /// Wraps the array without a copy: neither side changes it.
  public static ByteString byteString(Bytes content) {
    return UnsafeByteOperations.unsafeWrap(content.unsafeArray());
  }
}

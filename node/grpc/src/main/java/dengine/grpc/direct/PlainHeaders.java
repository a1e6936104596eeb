package dengine.grpc.direct;

import dengine.grpc.call.RequestHeaders;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The parsed headers of an ordinary request.
///
/// @param deadline when the caller gives up; null for never
/// @param authorization who calls, if the request says so
/// @param token the same, as etcd's clients say it
/// @param hasLeader whether a client of etcd wants the call rejected if the node knows no leader
/// @param bytes about the memory that the headers take
record PlainHeaders(
    @Nullable Deadline deadline,
    @Nullable CharSequence authorization,
    @Nullable CharSequence token,
    @Nullable CharSequence hasLeader,
    int bytes) {

  /// Larger headers are left to gRPC, and to the limit of the metadata.
  private static final int MAX_BYTES = 4096;

  /// The memory that headers take in addition to the values whose length the client chooses.
  private static final int FIXED_BYTES = 256;

  /// Method, scheme, authority and path.
  private static final int PSEUDO_HEADERS = 4;

  private static final AsciiString POST = AsciiString.of("POST");
  private static final AsciiString CONTENT_TYPE = AsciiString.of("content-type");
  private static final AsciiString GRPC = AsciiString.of("application/grpc");
  private static final AsciiString GRPC_PROTO = AsciiString.of("application/grpc+proto");
  private static final AsciiString TIMEOUT = AsciiString.of("grpc-timeout");
  private static final AsciiString AUTHORIZATION = AsciiString.of("authorization");

  private static final AsciiString TOKEN = AsciiString.of("token");
  private static final AsciiString HAS_LEADER = AsciiString.of("hasleader");

  /// Those that change nothing. The last one comes from etcd's clients.
  private static final List<AsciiString> IGNORED =
      List.of(
          AsciiString.of("user-agent"),
          AsciiString.of("te"),
          AsciiString.of("grpc-accept-encoding"),
          AsciiString.of("client-api-version"));

  /// Null if there is anything else among the headers, such as a trace or a compression, or
  /// anything wrong with them.
  static @Nullable PlainHeaders of(Http2Headers headers) {
    CharSequence type = headers.get(CONTENT_TYPE);
    CharSequence timeout = headers.get(TIMEOUT);
    CharSequence authorization = headers.get(AUTHORIZATION);
    CharSequence token = headers.get(TOKEN);
    CharSequence hasLeader = headers.get(HAS_LEADER);
    int known =
        PSEUDO_HEADERS
            + 1
            + (timeout == null ? 0 : 1)
            + count(authorization)
            + count(token)
            + count(hasLeader);
    int bytes = FIXED_BYTES + length(authorization) + length(token) + length(hasLeader);
    bytes += length(headers.authority()) + length(headers.scheme());
    for (AsciiString ignored : IGNORED) {
      CharSequence value = headers.get(ignored);
      known += count(value);
      bytes += length(value);
    }
    if (headers.size() != known
        || bytes > MAX_BYTES
        || headers.scheme() == null
        || !POST.contentEquals(headers.method())
        || type == null
        || !(GRPC.contentEquals(type) || GRPC_PROTO.contentEquals(type))
        || headers.authority() == null) {
      return null;
    }
    if (timeout == null) {
      return new PlainHeaders(null, authorization, token, hasLeader, bytes);
    }
    long nanos = RequestHeaders.timeoutNanos(timeout);
    return nanos < 0
        ? null
        : new PlainHeaders(
            Deadline.after(nanos, TimeUnit.NANOSECONDS), authorization, token, hasLeader, bytes);
  }

  private static int count(@Nullable CharSequence value) {
    return value == null ? 0 : 1;
  }

  private static int length(@Nullable CharSequence value) {
    return value == null ? 0 : value.length();
  }

  Metadata metadata() {
    Metadata metadata = new Metadata();
    if (authorization != null) {
      metadata.put(RequestHeaders.AUTHORIZATION, authorization.toString());
    }
    if (token != null) {
      metadata.put(RequestHeaders.TOKEN, token.toString());
    }
    if (hasLeader != null) {
      metadata.put(RequestHeaders.REQUIRE_LEADER, hasLeader.toString());
    }
    return metadata;
  }
}

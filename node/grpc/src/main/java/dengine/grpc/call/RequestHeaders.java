package dengine.grpc.call;

import io.grpc.Metadata;
import java.util.Optional;

/// The request headers that the services read.
public final class RequestHeaders {

  /// Carries a token after `Bearer `.
  public static final Metadata.Key<String> AUTHORIZATION = key("authorization");

  /// Where etcd's clients put the token.
  public static final Metadata.Key<String> TOKEN = key("token");

  /// Set to `true` by an etcd client that wants its call to fail if the node has no leader.
  public static final Metadata.Key<String> REQUIRE_LEADER = key("hasleader");

  private static final String BEARER = "Bearer ";

  private RequestHeaders() {}

  /// The key of a text header.
  public static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// The token in an authorization header, or empty if the header has another scheme.
  public static Optional<String> bearerToken(String header) {
    return header.regionMatches(true, 0, BEARER, 0, BEARER.length())
        ? Optional.of(header.substring(BEARER.length()).strip())
        : Optional.empty();
  }
}

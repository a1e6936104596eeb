package dengine.grpc.auth;

import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// What the certificate of a connection says about who opened it. The session is null for a
/// connection in the clear.
public interface ConnectionTrust {

  /// Whether a node of the cluster has opened the connection. Without TLS, anyone may be one.
  boolean isPeer(@Nullable SSLSession session);

  /// Whether its certificate comes from the clients' authority, and so names a user.
  boolean isClient(@Nullable SSLSession session);

  /// Whether it may make calls at all. The handshake lets in whoever the authority of peers has
  /// signed, which may be a whole company.
  boolean isAdmitted(@Nullable SSLSession session);
}

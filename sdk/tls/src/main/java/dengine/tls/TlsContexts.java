package dengine.tls;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Creates Netty TLS contexts, using OpenSSL if Netty's binding is available and the JDK otherwise.
/// They use TLS 1.3, with TLS 1.2 as a fallback.
final class TlsContexts {

  private static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

  private TlsContexts() {}

  static SslContextBuilder server(Identity identity) {
    return SslContextBuilder.forServer(identity.key(), chain(identity));
  }

  /// @param identity null to show nothing
  static SslContext client(@Nullable Identity identity, TrustManager trust) {
    SslContextBuilder builder = SslContextBuilder.forClient();
    if (identity != null) {
      builder.keyManager(identity.key(), chain(identity));
    }
    return build(GrpcSslContexts.configure(builder.trustManager(trust)));
  }

  static SslContext build(SslContextBuilder builder) {
    try {
      return builder.protocols(PROTOCOLS).build();
    } catch (SSLException e) {
      throw new IllegalStateException("this JVM cannot set up TLS (" + e.getMessage() + ")", e);
    }
  }

  private static X509Certificate[] chain(Identity identity) {
    return identity.chain().toArray(X509Certificate[]::new);
  }
}

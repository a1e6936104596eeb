package dengine.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// A client's trust manager. It leaves all checks to the JDK, except that it compares a host name
/// with an underscore itself. Docker produces such names, and the JDK rejects them even if the
/// certificate lists them.
final class ServerTrust extends X509ExtendedTrustManager {

  /// The type of a subject alternative name that is a host name (RFC 5280, section 4.2.1.6).
  private static final Integer DNS_NAME = 2;

  private final X509ExtendedTrustManager jdk;

  ServerTrust(X509ExtendedTrustManager jdk) {
    this.jdk = jdk;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    String host = engine.getPeerHost();
    if (host == null || !host.contains("_")) {
      jdk.checkServerTrusted(chain, authType, engine);
    } else {
      jdk.checkServerTrusted(chain, authType);
      requireName(chain[0], host.endsWith(".") ? host.substring(0, host.length() - 1) : host);
    }
  }

  private static void requireName(X509Certificate certificate, String host)
      throws CertificateException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    if (names == null
        || names.stream()
            .filter(name -> DNS_NAME.equals(name.get(0)))
            .noneMatch(name -> PeerTrust.matches(String.valueOf(name.get(1)), host))) {
      throw new OtherNameException(host);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    jdk.checkServerTrusted(chain, authType, socket);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    jdk.checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    jdk.checkClientTrusted(chain, authType, engine);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    jdk.checkClientTrusted(chain, authType, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    jdk.checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return jdk.getAcceptedIssuers();
  }

  /// The certificate is valid, but not for this host.
  static final class OtherNameException extends CertificateException {
    private static final long serialVersionUID = 1;

    OtherNameException(String host) {
      super("the certificate does not list the host name " + host);
    }
  }
}

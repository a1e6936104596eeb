package dengine.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// A trust manager that accepts a peer's certificate if it was issued by the peer CA and contains
/// one of the permitted names.
///
/// Host names are not compared: nodes know each other by addresses that change, and any accepted
/// node may take part in the cluster anyway.
final class PeerTrust extends X509ExtendedTrustManager {

  private final X509ExtendedTrustManager caTrust;
  private final List<String> permitted;

  PeerTrust(X509ExtendedTrustManager caTrust, List<String> permitted) {
    this.caTrust = caTrust;
    this.permitted = permitted;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    caTrust.checkClientTrusted(chain, authType);
    checkName(chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    caTrust.checkServerTrusted(chain, authType);
    checkName(chain[0]);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return caTrust.getAcceptedIssuers();
  }

  private void checkName(X509Certificate certificate) throws CertificateException {
    List<String> names = names(certificate);
    for (String name : names) {
      if (permitted.stream().anyMatch(pattern -> matches(pattern, name))) {
        return;
      }
    }
    throw new CertificateException(
        "the certificate has the names " + names + ", permitted for a peer: " + permitted);
  }

  static List<String> names(X509Certificate certificate) throws CertificateParsingException {
    List<String> names = new ArrayList<>();
    Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
    if (alternatives != null) {
      for (List<?> alternative : alternatives) {
        if (alternative.get(1) instanceof String name) {
          names.add(name);
        }
      }
    }
    try {
      for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          names.add(String.valueOf(part.getValue()));
        }
      }
    } catch (InvalidNameException unreadable) {
      // A subject that cannot be read permits nothing.
    }
    return names;
  }

  /// `*.` stands for exactly one label, as in certificates (RFC 9525, 6.3).
  static boolean matches(String pattern, String name) {
    String wanted = pattern.toLowerCase(Locale.ROOT);
    String found = name.toLowerCase(Locale.ROOT);
    if (!wanted.startsWith("*.")) {
      return wanted.equals(found);
    }
    int dot = found.indexOf('.');
    return dot > 0 && found.substring(dot).equals(wanted.substring(1));
  }
}

package dengine.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Creates JDK trust managers that verify certificates against certificate authorities (CAs).
final class Authorities {

  private Authorities() {}

  /// Trusts the certificates that the CAs in these files have signed.
  static X509ExtendedTrustManager of(List<Path> files) {
    List<X509Certificate> trusted = new ArrayList<>();
    files.forEach(file -> trusted.addAll(PemFile.read(file).certificates()));
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (int i = 0; i < trusted.size(); i++) {
        store.setCertificateEntry("authority-" + i, trusted.get(i));
      }
      return trusting(store);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot trust the certificates in " + files, e);
    }
  }

  /// Trusts the CAs that the Java runtime trusts.
  static X509ExtendedTrustManager ofRuntime() {
    try {
      return trusting(null);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot read the Java runtime's trust store", e);
    }
  }

  private static X509ExtendedTrustManager trusting(@Nullable KeyStore store)
      throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    for (TrustManager manager : factory.getTrustManagers()) {
      if (manager instanceof X509ExtendedTrustManager found) {
        return found;
      }
    }
    throw new IllegalStateException("this JVM has no trust manager for X.509");
  }
}

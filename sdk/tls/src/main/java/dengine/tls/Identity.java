package dengine.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/// A private key with its certificate chain.
record Identity(PrivateKey key, List<X509Certificate> chain) {

  private static final System.Logger LOGGER = System.getLogger(Identity.class.getName());
  private static final byte[] PROBE = {1, 2, 3};

  static Identity read(Path certificate, Path key, Optional<Path> password) {
    return read(certificate, key, password, Optional.empty());
  }

  /// @param caFile the CA file that the other end probably trusts
  static Identity read(Path certificate, Path key, Optional<Path> password, Optional<Path> caFile) {
    PrivateKey secret = PrivateKeys.read(key, password);
    List<X509Certificate> bundle = PemFile.read(certificate).certificates();
    Optional<X509Certificate> leaf = Chains.best(bundle.stream().filter(one -> fits(secret, one)));
    if (leaf.isEmpty()) {
      throw new TlsFileException(
          certificate,
          "the certificate "
              + bundle.get(0).getSubjectX500Principal()
              + " does not match the key in "
              + key
              + (bundle.size() > 1 ? ", nor does any other in this file" : ""));
    }
    warnIfOthersMayRead(key);
    List<X509Certificate> trusted =
        caFile.map(file -> PemFile.read(file).certificates()).orElse(List.of());
    return new Identity(secret, Chains.from(leaf.get(), bundle, trusted));
  }

  private static void warnIfOthersMayRead(Path key) {
    try {
      if (Files.getPosixFilePermissions(key).contains(PosixFilePermission.OTHERS_READ)) {
        LOGGER.log(
            System.Logger.Level.WARNING,
            "event=key-readable file=\"{0}\" detail=\"every user of this machine can read this"
                + " private key: chmod o-r\"",
            key);
      }
    } catch (UnsupportedOperationException | IOException unknown) {
      // Other systems have different permission models.
    }
  }

  /// Whether the certificate confirms what the key signs. Otherwise every handshake would fail, and
  /// only the other side would know why.
  private static boolean fits(PrivateKey key, X509Certificate certificate) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(PROBE);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(PROBE);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}

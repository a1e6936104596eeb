package dengine.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The paths of the PEM files for TLS: the trusted certificate authorities (CAs), and this
/// process's certificate and key. The files are reloaded when they change.
///
/// ```java
/// TlsFiles files = TlsFiles.trusting(Path.of("ca.crt"))
///     .withIdentity(Path.of("app.crt"), Path.of("app.key"));
/// ```
///
/// @param authority the trusted CA certificates; empty to use the JVM's trust store
/// @param certificate this process's certificate and any intermediate certificates, in any order
/// @param key its private key
/// @param keyPassword a file whose first line is the password of an encrypted key
public record TlsFiles(
    Optional<Path> authority,
    Optional<Path> certificate,
    Optional<Path> key,
    Optional<Path> keyPassword) {

  /// Throws [IllegalArgumentException] if only one of the certificate and the key is given, or a
  /// key password without a key.
  public TlsFiles {
    if (certificate.isPresent() != key.isPresent()) {
      throw new IllegalArgumentException(
          "a certificate and its key must be set together; "
              + (key.isPresent() ? "the certificate" : "the key")
              + " is missing");
    }
    if (keyPassword.isPresent() && key.isEmpty()) {
      throw new IllegalArgumentException("a key password is set, but the key is missing");
    }
  }

  /// Trusts the CAs in the JVM's trust store, and presents no certificate.
  public static TlsFiles trustingRuntime() {
    return new TlsFiles(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /// Trusts the CAs in a file, and presents no certificate.
  public static TlsFiles trusting(Path caFile) {
    return new TlsFiles(Optional.of(caFile), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /// Returns a copy that presents this certificate.
  public TlsFiles withIdentity(Path ownCertificate, Path ownKey) {
    return new TlsFiles(authority, Optional.of(ownCertificate), Optional.of(ownKey), keyPassword);
  }

  /// Returns a copy with the password for an encrypted key.
  ///
  /// @param file a file whose first line is the password
  public TlsFiles withKeyPassword(Path file) {
    return new TlsFiles(authority, certificate, key, Optional.of(file));
  }

  /// Reads a password from the first line of a file, without the line ending.
  ///
  /// @throws TlsFileException if the file cannot be read, or the line is empty
  public static char[] firstLine(Path passwordFile) {
    char[] password = PemFile.password(passwordFile);
    if (password.length == 0) {
      throw PemFile.emptyPassword(passwordFile);
    }
    return password;
  }

  /// All files that are set.
  List<Path> all() {
    List<Path> all = new ArrayList<>();
    authority.ifPresent(all::add);
    certificate.ifPresent(all::add);
    key.ifPresent(all::add);
    keyPassword.ifPresent(all::add);
    return all;
  }
}

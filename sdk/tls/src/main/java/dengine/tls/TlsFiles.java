package dengine.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The paths of PEM files: whom to trust, and what to show. They are read again when they change.
///
/// ```java
/// TlsFiles files = TlsFiles.trusting(Path.of("ca.crt"))
///     .withIdentity(Path.of("app.crt"), Path.of("app.key"));
/// ```
///
/// @param authority certificates of the authorities that are trusted; empty for those of the Java
///     runtime
/// @param certificate this program's certificate and any intermediate certificates, in any order
/// @param key its private key
/// @param keyPassword a file whose first line is the password of an encrypted key
public record TlsFiles(
    Optional<Path> authority,
    Optional<Path> certificate,
    Optional<Path> key,
    Optional<Path> keyPassword) {

  public TlsFiles {
    if (certificate.isPresent() != key.isPresent()) {
      throw new IllegalArgumentException(
          "a certificate and its key belong together; "
              + (key.isPresent() ? "the certificate" : "the key")
              + " is missing");
    }
    if (keyPassword.isPresent() && key.isEmpty()) {
      throw new IllegalArgumentException("a password without a key");
    }
  }

  /// Trusts the authorities that the Java runtime trusts, and shows nothing.
  public static TlsFiles trustingRuntime() {
    return new TlsFiles(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /// Trusts the authorities in a file, and shows nothing.
  public static TlsFiles trusting(Path authority) {
    return new TlsFiles(
        Optional.of(authority), Optional.empty(), Optional.empty(), Optional.empty());
  }

  /// The same, and shows a certificate.
  public TlsFiles withIdentity(Path ownCertificate, Path ownKey) {
    return new TlsFiles(authority, Optional.of(ownCertificate), Optional.of(ownKey), keyPassword);
  }

  /// The same with an encrypted key.
  ///
  /// @param file its first line is the password
  public TlsFiles withKeyPassword(Path file) {
    return new TlsFiles(authority, certificate, key, Optional.of(file));
  }

  /// The password in a file: its first line, without the line end.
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

package dengine.tls;

import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Why a client could not connect by TLS, as far as its user can do something about it. Libraries
/// say it in the words of their inner parts.
public enum TlsProblem {
  /// The client connects in the clear, and the server does not permit that.
  TLS_ONLY("takes TLS only, and this client connects in the clear"),

  /// The client connects by TLS, and the server does not speak it.
  NO_TLS("does not speak TLS, and this client does"),

  /// The server's certificate is not signed by an authority that the client knows.
  UNTRUSTED("has a certificate of an authority that this client does not trust"),

  /// The server's certificate is for other names than the one that was dialled.
  OTHER_NAME("has a certificate that is not for this name or address"),

  /// The time of the server's certificate is over, or has not begun.
  NOT_VALID_NOW("has a certificate that is not valid at this time"),

  /// The server does not take the client's certificate, or wants one.
  REFUSED("does not accept this client's certificate, or wants one");

  private static final int DEEPEST = 20;

  private final String text;

  TlsProblem(String text) {
    this.text = text;
  }

  /// The problem of a connection that failed.
  ///
  /// @param description what gRPC says of it
  /// @param cause what gRPC names as its cause
  public static Optional<TlsProblem> of(@Nullable String description, @Nullable Throwable cause) {
    if (description != null && description.contains("this port takes TLS only")) {
      return Optional.of(TLS_ONLY);
    }
    List<Throwable> causes =
        Stream.iterate(cause, Objects::nonNull, Throwable::getCause).limit(DEEPEST).toList();
    if (has(causes, NotSslRecordException.class)) {
      return Optional.of(NO_TLS);
    }
    if (has(causes, CertificateExpiredException.class)
        || has(causes, CertificateNotYetValidException.class)) {
      return Optional.of(NOT_VALID_NOW);
    }
    if (has(causes, CertPathBuilderException.class)
        || has(causes, CertPathValidatorException.class)) {
      return Optional.of(UNTRUSTED);
    }
    // Java has no exception of its own for names.
    if (causes.stream().anyMatch(TlsProblem::isAboutName)) {
      return Optional.of(OTHER_NAME);
    }
    return causes.stream().anyMatch(TlsProblem::isAboutOwnCertificate)
        ? Optional.of(REFUSED)
        : Optional.empty();
  }

  private static boolean has(List<Throwable> causes, Class<? extends Throwable> type) {
    return causes.stream().anyMatch(type::isInstance);
  }

  private static boolean isAboutName(Throwable cause) {
    String message = String.valueOf(cause.getMessage());
    return cause instanceof CertificateException
        && (message.startsWith("No name matching") || message.startsWith("No subject alternative"));
  }

  /// Whether the server ended the handshake because of it; only the name of its alert says so.
  private static boolean isAboutOwnCertificate(Throwable cause) {
    String message = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
    return cause instanceof SSLException
        && message.contains("alert")
        && (message.contains("certificate") || message.contains("unknown_ca"));
  }

  /// What is wrong with the server, as the rest of a sentence that begins with it.
  @Override
  public String toString() {
    return text;
  }
}

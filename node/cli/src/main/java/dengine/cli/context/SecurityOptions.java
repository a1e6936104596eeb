package dengine.cli.context;

import dengine.cli.dev.DevEndpoints;
import dengine.client.connection.PlaintextPasswords;
import dengine.tls.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The TLS and authentication options. Without them, a command connects anonymously, in plaintext.
public final class SecurityOptions {

  /// Above these options in the help of a command.
  public static final String HEADING = "%nTLS and authentication:%n";

  @Option(
      names = "--tls",
      description = "Connect over TLS, trusting the CAs in Java's default trust store.")
  boolean tls;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      description =
          "Connect over TLS, trusting the CA certificates in this PEM file. Default:"
              + " $DENGINE_TLS_CA.")
  @Nullable Path authority;

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = "The client certificate, for mutual TLS. Default: $DENGINE_CERT.")
  @Nullable Path certificate;

  @Option(
      names = "--key",
      paramLabel = "FILE",
      description = "The private key of the client certificate. Default: $DENGINE_KEY.")
  @Nullable Path key;

  @Option(
      names = "--key-password-file",
      paramLabel = "FILE",
      description =
          "Read the password of an encrypted private key from the first line of this"
              + " file. Default: $DENGINE_KEY_PASSWORD_FILE.")
  @Nullable Path keyPassword;

  @Option(
      names = "--tls-server-name",
      paramLabel = "NAME",
      description =
          "The name to expect in server certificates, if it differs from the endpoints'"
              + " host names. Default: $DENGINE_TLS_SERVER_NAME.")
  @Nullable String serverName;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "Authenticate as this user. Default: $DENGINE_USER.")
  @Nullable String user;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description =
          "Read the user's password from the first line of this file or of standard input"
              + " (-). Default: $DENGINE_PASSWORD_FILE, the password itself in"
              + " $DENGINE_PASSWORD, or a prompt.")
  @Nullable Path password;

  @Option(
      names = "--allow-plaintext-password",
      description =
          "Send passwords to other machines even without TLS. Default:"
              + " $DENGINE_ALLOW_PLAINTEXT_PASSWORD.")
  boolean allowsPlaintextPassword;

  // Read once: a command may connect several times, but cannot reread a pipe or a prompt.
  private @Nullable ClientFile clientFile;
  private char @Nullable [] secret;

  private boolean hasCertificate;

  /// How a command connects.
  ///
  /// @param files empty for plaintext connections
  /// @param serverName what certificates must be for; empty for each server's host
  /// @param user empty for nobody, or for whom the certificate names
  /// @param password the user's
  /// @param allowsPlaintextPassword whether passwords may leave this machine without TLS
  public record Security(
      Optional<TlsFiles> files,
      String serverName,
      String user,
      char[] password,
      boolean allowsPlaintextPassword) {

    /// Plaintext, without a user.
    public static final Security NONE = new Security(Optional.empty(), "");

    /// As nobody, or as whom the certificate names.
    public Security(Optional<TlsFiles> files, String serverName) {
      this(files, serverName, "", new char[0], false);
    }

    Security as(String name, char[] secret) {
      return new Security(files, serverName, name, secret, allowsPlaintextPassword);
    }

    Security allowingPlaintextPassword(boolean allows) {
      return new Security(files, serverName, user, password, allows);
    }

    /// Whether a password must stay on this machine.
    boolean confinesPassword() {
      return files.isEmpty() && !allowsPlaintextPassword;
    }

    /// Without the password.
    @Override
    public String toString() {
      return "Security[files=" + files + ", user=" + user + "]";
    }
  }

  /// Opens connections as the options say: in plaintext or over TLS. Options count first, then
  /// variables, then the client's file, and then what a running `dengine dev --tls` has made.
  public Connector connector(CommandContext context, List<String> endpoints) {
    Map<String, String> environment = context.environment();
    ClientFile file = clientFile(context);
    boolean allowsPlaintext =
        allowsPlaintextPassword
            || text(null, ClientFile.PLAINTEXT_PASSWORD, environment, file)
                .filter(Boolean::parseBoolean)
                .isPresent();
    Security tls = resolve(context, file, endpoints).allowingPlaintextPassword(allowsPlaintext);
    hasCertificate = tls.files().flatMap(TlsFiles::certificate).isPresent();
    Optional<String> name = user(environment, file);
    if (name.isEmpty()) {
      return context.connector().secured(tls);
    }
    Optional<String> exposed =
        tls.confinesPassword() ? PlaintextPasswords.rejection(endpoints) : Optional.empty();
    if (exposed.isPresent()) {
      throw CommandException.usage(exposed.get());
    }
    if (secret == null) {
      secret = password(name.get(), context, file);
    }
    return context.connector().secured(tls.as(name.get(), secret));
  }

  ClientFile clientFile(CommandContext context) {
    if (clientFile == null) {
      clientFile = ClientFile.read(context);
    }
    return clientFile;
  }

  private Optional<String> user(Map<String, String> environment, ClientFile file) {
    return text(user, ClientFile.USER, environment, file);
  }

  /// Whether [#connector] has read a password.
  boolean hasPassword() {
    return secret != null;
  }

  /// Whether [#connector] has found a password or a client certificate.
  public boolean hasCredentials() {
    return hasPassword() || hasCertificate;
  }

  private char[] password(String name, CommandContext context, ClientFile file) {
    Map<String, String> environment = context.environment();
    Optional<Path> from = path(password, ClientFile.PASSWORD, environment, file);
    Optional<String> itself = variable(environment, "password");
    if (password == null && itself.isPresent()) {
      return itself.get().toCharArray();
    }
    if (from.isPresent()) {
      return Passwords.read(context, from.get(), ExitCode.CONFIGURATION);
    }
    return Passwords.ask("Password for " + name + ": ")
        .orElseThrow(
            () ->
                CommandException.usage("user " + name + " needs a password: use --password-file"));
  }

  private Security resolve(CommandContext context, ClientFile file, List<String> endpoints) {
    Map<String, String> environment = context.environment();
    InputFiles files = InputFiles.of(context);
    Optional<Path> trusted = path(authority, ClientFile.CA, environment, file).map(files::seekable);
    Optional<Path> own =
        path(certificate, ClientFile.CERTIFICATE, environment, file).map(files::seekable);
    boolean asked = tls || key != null || keyPassword != null || serverName != null;
    if (!asked && trusted.isEmpty() && own.isEmpty()) {
      return DevEndpoints.running(environment)
          .filter(dev -> dev.has(endpoints))
          .map(dev -> new Security(dev.tls(), ""))
          .orElse(Security.NONE);
    }
    try {
      return new Security(
          Optional.of(
              new TlsFiles(
                  trusted,
                  own,
                  path(key, ClientFile.KEY, environment, file).map(files::seekable),
                  path(keyPassword, ClientFile.KEY_PASSWORD, environment, file)
                      .map(files::seekable))),
          text(serverName, ClientFile.SERVER_NAME, environment, file).orElse(""));
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(e.getMessage() + " (--cert, --key)");
    }
  }

  private static Optional<String> text(
      @Nullable String option, String name, Map<String, String> environment, ClientFile file) {
    return Optional.ofNullable(option)
        .or(() -> variable(environment, name))
        .or(() -> file.value(name));
  }

  private static Optional<Path> path(
      @Nullable Path option, String name, Map<String, String> environment, ClientFile file) {
    return Optional.ofNullable(option)
        .or(() -> variable(environment, name).map(Path::of))
        .or(() -> file.file(name));
  }

  /// The variable for a name in the client's file: `DENGINE_TLS_CA` for `tls_ca`.
  private static Optional<String> variable(Map<String, String> environment, String name) {
    String variable = "DENGINE_" + name.toUpperCase(Locale.ROOT);
    return Optional.ofNullable(environment.get(variable)).filter(value -> !value.isBlank());
  }
}

package dengine.tls;

import io.netty.handler.ssl.SslContext;
import java.util.List;

/// A client's side of TLS, from files that are read again when they change.
public final class ClientTls implements AutoCloseable {

  private final Reloaded<SslContext> context;

  /// Reads the files.
  ///
  /// @throws TlsFileException if one of them cannot be used
  public ClientTls(TlsFiles files) {
    this.context = new Reloaded<>(files.all(), () -> make(files), Reloaded.PERIOD);
  }

  private static SslContext make(TlsFiles files) {
    Identity identity =
        files.certificate().isPresent()
            ? Identity.read(
                files.certificate().get(), files.key().orElseThrow(), files.keyPassword())
            : null;
    return TlsContexts.client(
        identity, files.authority().map(file -> Authorities.of(List.of(file))).orElse(null));
  }

  /// For the next connection.
  public SslContext context() {
    return context.get();
  }

  @Override
  public void close() {
    context.close();
  }
}

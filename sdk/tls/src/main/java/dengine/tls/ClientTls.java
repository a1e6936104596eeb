package dengine.tls;

import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import org.jetbrains.annotations.ApiStatus;

/// The client-side TLS context, built from files that are reloaded when they change.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings("InvalidBlockTag")
public final class ClientTls implements AutoCloseable {

  private final Reloaded<Loaded> context;

  private record Loaded(SslContext context, Optional<CertificateCheck> check) {}

  /// Reads the files.
  ///
  /// @throws TlsFileException if one of them cannot be used
  public ClientTls(TlsFiles files) {
    this.context = new Reloaded<>(files.all(), inUse -> make(files, inUse), Reloaded.PERIOD);
  }

  private static Loaded make(TlsFiles files, Optional<Loaded> inUse) {
    List<Path> caFiles = files.authority().stream().toList();
    TrustManager trust =
        new ServerTrust(caFiles.isEmpty() ? Authorities.ofRuntime() : Authorities.of(caFiles));
    if (files.certificate().isEmpty()) {
      return new Loaded(TlsContexts.client(null, trust), Optional.empty());
    }
    Path certificate = files.certificate().get();
    Identity own =
        Identity.read(
            certificate, files.key().orElseThrow(), files.keyPassword(), files.authority());
    CertificateCheck check = new CertificateCheck(certificate, own.chain(), caFiles, null);
    inUse.flatMap(Loaded::check).ifPresent(check::requireNoWorseThan);
    check.logWarnings();
    return new Loaded(TlsContexts.client(own, trust), Optional.of(check));
  }

  /// The TLS context for the next connection.
  public SslContext context() {
    return context.get().context();
  }

  /// Checks the files for changes now.
  void reload() {
    context.look();
  }

  @Override
  public void close() {
    context.close();
  }
}

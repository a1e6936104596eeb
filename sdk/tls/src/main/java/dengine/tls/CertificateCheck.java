package dengine.tls;

import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks this process's own certificate as the other end of a connection will.
///
/// Problems are only warnings at startup, because the setup may still work: a single node has no
/// peers, and other members may trust more CAs than this one.
final class CertificateCheck {

  private static final System.Logger LOGGER = System.getLogger(CertificateCheck.class.getName());
  private static final Duration SOON = Duration.ofDays(30);
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
  private static final String ANY_USAGE = "2.5.29.37.0";

  /// How a node verifies its peers, and the CA file that it uses.
  record Peers(PeerTrust trust, Path caFile) {}

  private final Path file;
  private final List<X509Certificate> chain;
  private final List<Path> caFiles;
  private final @Nullable Peers peers;
  private final Map<X509Certificate, Path> trusted = new LinkedHashMap<>();
  private final List<X509Certificate> path;

  /// The longest-lasting certificate of each CA file. Once it expires, the whole file has.
  private final List<X509Certificate> lastCaCertificates = new ArrayList<>();

  /// @param peers null for a client, which cannot know which CAs the servers trust
  CertificateCheck(
      Path file, List<X509Certificate> chain, List<Path> caFiles, @Nullable Peers peers) {
    this.file = file;
    this.chain = chain;
    this.caFiles = caFiles;
    this.peers = peers;
    for (Path caFile : caFiles) {
      List<X509Certificate> found = PemFile.read(caFile).certificates();
      found.forEach(one -> trusted.putIfAbsent(one, caFile));
      Chains.best(found.stream()).ifPresent(lastCaCertificates::add);
    }
    this.path = Chains.path(chain, trusted.keySet());
  }

  /// When the first certificate of the chain expires, including the CA's.
  Instant expires() {
    return path.stream().map(Chains::expiry).min(Comparator.naturalOrder()).orElseThrow();
  }

  /// The current problems and upcoming expiries. Each starts with the file that it concerns.
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (X509Certificate one :
        Stream.concat(path.stream(), lastCaCertificates.stream()).distinct().toList()) {
      // Clients often have short-lived certificates, so only nodes warn in advance.
      boolean soon = peers != null && Chains.expiry(one).isBefore(Instant.now().plus(SOON));
      if (soon || !Chains.isValid(one)) {
        warnings.add(trusted.getOrDefault(one, file) + ": " + validity(one));
      }
    }
    if (invalidBelowAnchor().isEmpty()) {
      rejection().ifPresent(why -> warnings.add(file + ": " + why));
    }
    return warnings;
  }

  void logWarnings() {
    for (String warning : warnings()) {
      LOGGER.log(
          System.Logger.Level.WARNING,
          "event=security-warning detail=\"{0}\"",
          warning.replace('"', '\''));
    }
  }

  /// Rejects a renewal if the certificate in use is better. Both are checked against the new CA
  /// files, so that removing a CA takes effect even if it issued the certificate in use.
  ///
  /// @throws TlsFileException if the certificate in use should stay
  void requireNoWorseThan(CertificateCheck inUse) {
    CertificateCheck old = new CertificateCheck(file, inUse.chain, caFiles, peers);
    Optional<X509Certificate> invalid = old.invalid().isEmpty() ? invalid() : invalidBelowAnchor();
    if (invalid.isPresent() && old.invalidBelowAnchor().isEmpty()) {
      throw new TlsFileException(
          trusted.getOrDefault(invalid.get(), file), validity(invalid.get()));
    }
    Optional<String> rejection = rejection();
    if (rejection.isPresent() && old.rejection().isEmpty()) {
      throw new TlsFileException(file, rejection.get());
    }
  }

  private Optional<X509Certificate> invalid() {
    return path.stream().filter(one -> !Chains.isValid(one)).findFirst();
  }

  /// The JDK does not check the dates of a trusted certificate.
  private Optional<X509Certificate> invalidBelowAnchor() {
    return invalid().filter(one -> !trusted.containsKey(one));
  }

  private static String validity(X509Certificate certificate) {
    String subject = "the certificate " + certificate.getSubjectX500Principal();
    Instant start = certificate.getNotBefore().toInstant();
    Instant end = Chains.expiry(certificate);
    Instant now = Instant.now();
    if (now.isBefore(start)) {
      return subject + " is not valid until " + start + "; check the clock";
    }
    return subject + (now.isAfter(end) ? " expired on " : " expires on ") + end + "; renew it";
  }

  private Optional<String> rejection() {
    try {
      requireUsage(CLIENT_AUTH, "clientAuth");
      if (peers != null) {
        requireUsage(SERVER_AUTH, "serverAuth");
        verifyAsPeer(peers);
      }
      return Optional.empty();
    } catch (CertificateException e) {
      String who = peers == null ? "servers" : "peers";
      return Optional.of(who + " will reject this certificate: " + e.getMessage());
    }
  }

  private void requireUsage(String id, String name) throws CertificateException {
    List<String> usages = chain.get(0).getExtendedKeyUsage();
    if (usages != null && !usages.contains(id) && !usages.contains(ANY_USAGE)) {
      throw new CertificateException(
          "its extended key usage lacks " + name + "; reissue it with that purpose");
    }
  }

  private void verifyAsPeer(Peers verifier) throws CertificateException {
    List<X509Certificate> anchors = Arrays.asList(verifier.trust().getAcceptedIssuers());
    if (chain.stream()
        .noneMatch(
            one -> anchors.contains(one) || Chains.issuer(one, anchors.stream()).isPresent())) {
      throw new CertificateException(
          "no certificate authority in "
              + verifier.caFile()
              + " signed it; add its issuer ("
              + chain.get(chain.size() - 1).getIssuerX500Principal()
              + ") to that file on every node, or append the missing intermediate certificate");
    }
    X509Certificate[] presented = chain.toArray(X509Certificate[]::new);
    verifier.trust().checkClientTrusted(presented, presented[0].getPublicKey().getAlgorithm());
    verifier.trust().checkServerTrusted(presented, "UNKNOWN"); // what the JDK passes for TLS 1.3
  }
}

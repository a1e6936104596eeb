package dengine.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Builds certificate chains from bundles, which may be in any order and contain duplicates,
/// superseded certificates and unrelated ones.
final class Chains {

  private Chains() {}

  /// The leaf, followed by its issuers from the bundle, each once. Among cross-signed issuers, it
  /// prefers a valid one that leads to a trusted certificate.
  static List<X509Certificate> from(
      X509Certificate leaf,
      Collection<X509Certificate> bundle,
      Collection<X509Certificate> trusted) {
    List<X509Certificate> anchored = new ArrayList<>(trusted);
    for (int i = 0; i < anchored.size(); i++) {
      for (X509Certificate one : bundle) {
        if (isValid(one) && !anchored.contains(one) && signed(anchored.get(i), one)) {
          anchored.add(one);
        }
      }
    }
    List<X509Certificate> chain = new ArrayList<>();
    Optional<X509Certificate> next = Optional.of(leaf);
    while (next.isPresent()) {
      X509Certificate last = next.get();
      chain.add(last);
      List<X509Certificate> rest = bundle.stream().filter(one -> !chain.contains(one)).toList();
      next =
          issuer(last, rest.stream().filter(anchored::contains))
              .or(() -> issuer(last, rest.stream()));
    }
    return chain;
  }

  /// The path that a verifier follows: along the chain to the first trusted issuer, and from there
  /// to its root. The rest of the chain, such as an expired cross-signature, does not matter.
  static List<X509Certificate> path(
      List<X509Certificate> chain, Collection<X509Certificate> trusted) {
    List<X509Certificate> path = new ArrayList<>();
    for (X509Certificate link : chain) {
      path.add(link);
      Optional<X509Certificate> anchor = issuer(link, trusted.stream());
      if (anchor.isPresent()) {
        path.addAll(from(anchor.get(), trusted, List.of()));
        break;
      }
    }
    long belowRoot =
        path.stream().takeWhile(one -> !(signed(one, one) && trusted.contains(one))).count();
    return path.stream().limit(belowRoot + 1).toList();
  }

  /// The certificate that lasts longest, preferring those that are valid now.
  static Optional<X509Certificate> best(Stream<X509Certificate> candidates) {
    return candidates.max(Comparator.comparing(Chains::isValid).thenComparing(Chains::expiry));
  }

  static boolean isValid(X509Certificate certificate) {
    Instant now = Instant.now();
    return !now.isBefore(certificate.getNotBefore().toInstant())
        && !now.isAfter(expiry(certificate));
  }

  static Instant expiry(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  static Optional<X509Certificate> issuer(X509Certificate of, Stream<X509Certificate> candidates) {
    return best(candidates.filter(candidate -> signed(candidate, of)));
  }

  /// Checks the signature too, because a CA and its successor often have the same name.
  private static boolean signed(X509Certificate issuer, X509Certificate certificate) {
    if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}

package dengine.tls;

import static dengine.tls.NodeCertificatesTest.handshake;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import dengine.tls.CertificateAuthority.Issued;
import io.netty.handler.ssl.SslContext;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CertificateCheckTest {

  private static final String PEER = NodeTls.PEER_NAME;
  private final Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

  @TempDir Path directory;
  private Issued root;
  private Issued middle;
  private Issued leaf;

  @BeforeEach
  void installAValidChain() throws Exception {
    root = issue(null, "root CA", 900);
    middle = issue(root, "middle CA", 800);
    leaf = issue(middle, PEER, 365);
    write("ca.crt", root);
    install(leaf, middle);
  }

  @Test
  void ofTwoCrossSignedIntermediatesTheTrustedOneIsPresented() throws Exception {
    install(leaf, reissue(middle, issue(null, "next CA", 999), -9, 990), middle);
    try (NodeCertificates node = start()) {
      assertAcceptedAsPeer(node);
      assertThat(node.warnings()).isEmpty();
    }
  }

  @Test
  void anExpiredRootDoesNotTurnOffTheChecksOfARenewal() throws Exception {
    write("ca.crt", reissue(root, root, -9, -1));
    try (NodeCertificates node = start();
        ClientTls client = new ClientTls(files())) {
      SslContext first = client.context();
      install(issue(root, "ada", -1));
      client.reload();
      assertThat(client.context()).isSameAs(first);

      install(issue(issue(null, "next CA", 900), PEER, 99));
      node.reload();
      assertAcceptedAsPeer(node);
    }
  }

  @Test
  void bundlesWorkInAnyOrderWithDuplicatesAndLeftovers() throws Exception {
    Issued namesake = issue(root, "middle CA", 850);
    Issued expired = reissue(middle, root, -9, -1);
    for (Issued[] bundle :
        List.of(
            new Issued[] {root, middle, leaf},
            new Issued[] {leaf, root, leaf, middle, middle, root},
            new Issued[] {reissue(leaf, middle, -9, -1), namesake, expired, leaf, middle})) {
      write("own.crt", bundle);

      try (NodeCertificates node = start();
          ClientTls client = new ClientTls(files())) {
        assertAcceptedAsPeer(node);
        assertThat(node.warnings()).isEmpty();
        assertThat(node.expires()).isEqualTo(day(365));
        assertThat(client.context().isClient()).isTrue();
      }
    }
  }

  @Test
  void expiryIsTheEarliestOfTheChainAndNamesItsFile() throws Exception {
    install(leaf, reissue(middle, root, -9, 3));
    try (NodeCertificates node = start()) {
      assertThat(node.expires()).isEqualTo(day(3));
      assertWarns(node, "own.crt", "CN=middle CA expires on " + day(3));

      install(leaf, middle);
      write("ca.crt", reissue(root, root, -9, 2));
      node.reload();

      assertThat(node.expires()).isEqualTo(day(2));
      assertWarns(node, "ca.crt", "CN=root CA expires on " + day(2));
    }
  }

  @Test
  void retiredRootAndItsCrossSignatureDoNotCount() throws Exception {
    Issued retired = issue(null, "retired CA", -1);
    write("ca.crt", retired, root);
    install(leaf, middle, reissue(root, retired, -9, -1));

    try (NodeCertificates node = start()) {
      assertAcceptedAsPeer(node);
      assertThat(node.expires()).isEqualTo(day(365));
      assertThat(node.warnings()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "foreign, no certificate authority in",
    "incomplete, missing intermediate",
    "server, lacks clientAuth",
    "client, lacks serverAuth",
    "name, permitted for a peer",
    "future, is not valid until",
    "expired, peer.dengine.internal expired on",
    "intermediate, middle CA expired on"
  })
  @Tag("medium")
  void unusableCertificateIsRejectedAtRenewalAndReportedAtStartup(String fault, String message)
      throws Exception {
    try (NodeCertificates running = start()) {
      switch (fault) {
        case "foreign" -> install(issue(issue(null, "root CA", 900), PEER, 99));
        case "incomplete" -> install(leaf);
        case "server" -> install(issue(root, PEER, 99, id_kp_serverAuth));
        case "client" -> install(issue(root, PEER, 99, id_kp_clientAuth));
        case "name" -> install(issue(root, "web", 99));
        case "future" -> install(reissue(leaf, root, 1, 99));
        case "expired" -> install(issue(root, PEER, -1));
        default -> install(leaf, reissue(middle, root, -9, -1));
      }

      running.reload();
      running.reload();

      assertAcceptedAsPeer(running);
      assertWarns(running, "own.crt", message);
    }
    try (NodeCertificates restarted = start()) {
      assertWarns(restarted, "own.crt", message);
    }
  }

  @Test
  void certificateOfANewCaIsAdoptedOnceThatCaIsTrusted() throws Exception {
    Issued next = issue(null, "root CA", 900);
    try (NodeCertificates node = start()) {
      install(issue(next, PEER, 99));
      node.reload();
      node.reload();
      assertThat(node.expires()).isEqualTo(day(365));

      write("ca.crt", root, next);
      node.reload();

      assertThat(node.expires()).isEqualTo(day(99));
      assertThat(node.warnings()).isEmpty();
      assertAcceptedAsPeer(node);
    }
  }

  @Test
  void removingACaTakesEffectEvenIfItIssuedTheNodesCertificate() throws Exception {
    try (NodeCertificates node = start()) {
      SSLSession ofOldCa = handshake(node.forPeers(), node.forServices());

      write("ca.crt", issue(null, "next CA", 900));
      node.reload();

      assertThat(node.refusalOfPeer(ofOldCa)).isPresent();
      assertWarns(node, "own.crt", "no certificate authority in " + file("ca.crt"));
    }
  }

  @Test
  void singleNodeKeepsRenewingACertificateThatOnlyClientsAccept() throws Exception {
    Issued web = issue(null, "public CA", 900);
    install(issue(web, "db.example.com", 40, id_kp_serverAuth));
    try (NodeCertificates node = start()) {
      install(issue(web, "db.example.com", 90, id_kp_serverAuth));

      node.reload();

      assertThat(node.expires()).isEqualTo(day(90));
    }
  }

  @Test
  void separateClientCaIsCheckedForExpiryOnly() throws Exception {
    write("peers.crt", root);
    write("ca.crt", issue(null, "client CA", 5));
    NodeTls settings = NodeTls.required(files()).withPeerAuthority(file("peers.crt"));

    try (NodeCertificates node = new NodeCertificates(settings)) {
      assertWarns(node, "ca.crt", "client CA expires on");
    }
  }

  @Test
  void clientRejectsExpiredAndServerOnlyRenewalsButNotAnotherCa() throws Exception {
    try (ClientTls client = new ClientTls(files())) {
      SslContext first = client.context();
      for (Issued bad : List.of(issue(root, "ada", -1), issue(root, "ada", 9, id_kp_serverAuth))) {
        install(bad);
        client.reload();
        assertThat(client.context()).isSameAs(first);
      }

      install(issue(issue(null, "client CA", 900), "ada", 9, id_kp_clientAuth));
      client.reload();

      assertThat(client.context()).isNotSameAs(first);
    }
  }

  @Test
  void passwordMayBeUtf16AndEmptyFilesAreNamed() throws Exception {
    Files.writeString(file("password"), "\uFEFFsécret\r\n", UTF_16LE);
    Path empty = Files.writeString(file("ca.crt"), "\n");

    assertThat(new String(TlsFiles.firstLine(file("password")))).isEqualTo("sécret");
    assertThatThrownBy(() -> TlsFiles.firstLine(empty))
        .hasMessageStartingWith(empty + ": the password is empty");
    assertThatThrownBy(this::start).hasMessageStartingWith(empty + ": the file is empty");
  }

  private void assertWarns(NodeCertificates node, String name, String text) {
    assertThat(node.warnings()).singleElement().asString().contains(file(name) + ": ", text);
  }

  private static void assertAcceptedAsPeer(NodeCertificates node) throws Exception {
    assertThat(node.refusalOfPeer(handshake(node.forPeers(), node.forServices()))).isEmpty();
  }

  private NodeCertificates start() {
    return new NodeCertificates(NodeTls.required(files()), Duration.ofDays(1));
  }

  private TlsFiles files() {
    return TlsFiles.trusting(file("ca.crt")).withIdentity(file("own.crt"), file("own.key"));
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private void install(Issued... chain) throws Exception {
    write("own.crt", chain);
    Files.writeString(file("own.key"), pem("PRIVATE KEY", chain[0].key().getEncoded()));
  }

  private void write(String name, Issued... bundle) throws Exception {
    StringBuilder text = new StringBuilder();
    for (Issued one : bundle) {
      text.append(pem("CERTIFICATE", one.certificate().getEncoded()));
    }
    Files.writeString(file(name), text);
  }

  /// Without a final newline, as some CAs deliver it.
  private static String pem(String label, byte[] content) {
    String body = Base64.getMimeEncoder().encodeToString(content);
    return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----";
  }

  private Instant day(int offset) {
    return now.plus(Duration.ofDays(offset));
  }

  private Issued issue(@Nullable Issued by, String name, int days, KeyPurposeId... usages)
      throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
    keys.initialize(256);
    return sign(by, new X500Principal("CN=" + name), keys.generateKeyPair(), -9, days, usages);
  }

  private Issued reissue(Issued old, Issued by, int from, int until) throws Exception {
    KeyPair keys = new KeyPair(old.certificate().getPublicKey(), old.key());
    return sign(by, old.certificate().getSubjectX500Principal(), keys, from, until);
  }

  private Issued sign(
      @Nullable Issued by,
      X500Principal name,
      KeyPair keys,
      int from,
      int until,
      KeyPurposeId... usages)
      throws Exception {
    var builder =
        new JcaX509v3CertificateBuilder(
            by == null ? name : by.certificate().getSubjectX500Principal(),
            BigInteger.valueOf(1000L + until),
            Date.from(day(from)),
            Date.from(day(until)),
            name,
            keys.getPublic());
    builder.addExtension(
        Extension.basicConstraints, true, new BasicConstraints(name.getName().endsWith("CA")));
    if (usages.length > 0) {
      builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages));
    }
    var signer =
        new JcaContentSignerBuilder("SHA256withECDSA")
            .build(by == null ? keys.getPrivate() : by.key());
    return new Issued(
        new JcaX509CertificateConverter().getCertificate(builder.build(signer)), keys.getPrivate());
  }
}

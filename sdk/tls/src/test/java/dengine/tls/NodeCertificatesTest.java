package dengine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeCertificatesTest {

  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration NEVER = Duration.ofDays(1);

  private static final String EDWARDS_CERTIFICATE =
      """
      -----BEGIN CERTIFICATE-----
      MIIBOjCB7aADAgECAhRDC/eQfpp/Fx7US7IXAO+IQZLqYTAFBgMrZXAwEjEQMA4G
      A1UEAwwHZWR3YXJkczAgFw0yNjEyMjIwNzE1MzFaGA8yMTI2MTEyODA3MTUzMVow
      EjEQMA4GA1UEAwwHZWR3YXJkczAqMAUGAytlcAMhAAvAo94hnW59wOzRTk6+Xvfe
      toLfDIIh/qzNac2Y8Ce2o1MwUTAdBgNVHQ4EFgQUeHd9AW6I5jvXbBgMYo35JJMT
      fVEwHwYDVR0jBBgwFoAUeHd9AW6I5jvXbBgMYo35JJMTfVEwDwYDVR0TAQH/BAUw
      AwEB/zAFBgMrZXADQQAd9cKsLgvxWUT0nKLjlnpfBEaGg3HFrAY2PTL4h11i0+fr
      o7AsNw/Sgoq19F76tBEa203bIi1Cd6gyzMUlM5UJ
      -----END CERTIFICATE-----
      """;
  private static final String EDWARDS_KEY =
      """
      -----BEGIN PRIVATE KEY-----
      MC4CAQAwBQYDK2VwBCIEIKMfyxqPr4jy5Aq1N8YdvVeKNVt61Ca3tnuI66M6Uk51
      -----END PRIVATE KEY-----
      """;

  @TempDir Path directory;
  private CertificateAuthority ca;

  @BeforeEach
  void createCa() throws IOException {
    ca = CertificateAuthority.create("test", YEAR);
    ca.own().write(file("ca.crt"), file("ca.key"));
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private TlsFiles node(String name, String peerName) throws IOException {
    ca.node(name, List.of("localhost", "127.0.0.1", "::1"), peerName, YEAR)
        .write(file(name + ".crt"), file(name + ".key"));
    return TlsFiles.trusting(file("ca.crt")).withIdentity(file(name + ".crt"), file(name + ".key"));
  }

  private NodeCertificates open(TlsFiles files) {
    return new NodeCertificates(NodeTls.required(files), NEVER);
  }

  @Test
  void peersKnowEachOther() throws IOException {
    try (NodeCertificates one = open(node("one", NodeTls.PEER_NAME));
        NodeCertificates two = open(node("two", NodeTls.PEER_NAME))) {
      SSLSession session = handshake(one.forPeers(), two.forServices());

      assertThat(two.refusalOfPeer(session)).isEmpty();
      assertThat(two.expires()).isAfter(Instant.now().plus(YEAR.minusDays(1)));
    }
  }

  @Test
  void certificateFromThePeerCaIsNotAcceptedForClients() throws IOException {
    CertificateAuthority company = CertificateAuthority.create("company", YEAR);
    company.own().write(file("company.crt"), file("company.key"));
    company.client("root", YEAR).write(file("stranger.crt"), file("stranger.key"));
    ca.client("alice", YEAR).write(file("alice.crt"), file("alice.key"));
    NodeTls settings =
        NodeTls.required(node("node", NodeTls.PEER_NAME)).withPeerAuthority(file("company.crt"));
    try (NodeCertificates node = new NodeCertificates(settings, NEVER);
        ClientTls stranger = client("stranger");
        ClientTls alice = client("alice")) {
      assertThat(node.isOfClient(handshake(alice.context(), node.forServices()))).isTrue();
      assertThat(node.isOfClient(handshake(stranger.context(), node.forServices()))).isFalse();
    }
  }

  private ClientTls client(String name) {
    return new ClientTls(
        TlsFiles.trusting(file("ca.crt")).withIdentity(file(name + ".crt"), file(name + ".key")));
  }

  @Test
  void caMayHaveAnEdwardsKeyButMustNotHaveExpired() throws Exception {
    CertificateAuthority old = CertificateAuthority.create("old", Duration.ofMinutes(-30));
    old.own().write(file("old.crt"), file("old.key"));
    assertThatExceptionOfType(TlsFileException.class)
        .isThrownBy(() -> CertificateAuthority.read(file("old.crt"), file("old.key")))
        .withMessageContaining("expired on");

    // Made by: openssl req -x509 -newkey ed25519 -nodes -subj /CN=edwards -days 36500
    Files.writeString(file("ed.crt"), EDWARDS_CERTIFICATE);
    Files.writeString(file("ed.key"), EDWARDS_KEY);
    CertificateAuthority edwards = CertificateAuthority.read(file("ed.crt"), file("ed.key"));
    CertificateAuthority.Issued issued = edwards.client("alice", YEAR);
    issued.certificate().verify(edwards.own().certificate().getPublicKey());
    assertThat(issued.certificate().getSigAlgName()).contains("Ed");
  }

  @Test
  void certificateFromTheSameCaIsNotAPeerWithoutThePeerName() throws IOException {
    try (NodeCertificates stranger = open(node("stranger", "web.example.com"));
        NodeCertificates node = open(node("node", NodeTls.PEER_NAME))) {
      SSLSession session = handshake(stranger.forPeers(), node.forServices());

      assertThat(node.refusalOfPeer(session).orElseThrow())
          .contains("web.example.com")
          .contains("permitted for a peer: [peer.dengine.internal]");
      assertThatExceptionOfType(SSLException.class)
          .isThrownBy(() -> handshake(node.forPeers(), stranger.forServices()));
    }
  }

  @Test
  void starStandsForOneLabel() throws IOException {
    NodeTls cluster =
        NodeTls.required(node("a", "n1.db.example.com")).withPeerNames(List.of("*.DB.example.com"));
    try (NodeCertificates member = new NodeCertificates(cluster, NEVER);
        NodeCertificates deeper = open(node("b", "x.n1.db.example.com"))) {
      assertThat(member.refusalOfPeer(handshake(member.forPeers(), member.forServices())))
          .isEmpty();
      assertThatExceptionOfType(SSLException.class)
          .isThrownBy(() -> handshake(member.forPeers(), deeper.forServices()));
    }
  }

  @Test
  void clientMayConnectWithoutACertificateButIsNotAPeer() throws IOException {
    try (NodeCertificates node = open(node("node", NodeTls.PEER_NAME));
        ClientTls client = new ClientTls(TlsFiles.trusting(file("ca.crt")))) {
      SSLSession session = handshake(client.context(), node.forServices());

      assertThat(node.refusalOfPeer(session)).hasValue("it presented no certificate");
    }
  }

  @Test
  void peersCanHaveASeparateCa() throws IOException {
    CertificateAuthority peers = CertificateAuthority.create("peers", YEAR);
    peers.own().write(file("peers.crt"), file("peers.key"));
    peers
        .node("n", List.of("localhost"), NodeTls.PEER_NAME, YEAR)
        .write(file("n.crt"), file("n.key"));
    TlsFiles own = TlsFiles.trusting(file("ca.crt")).withIdentity(file("n.crt"), file("n.key"));
    NodeTls settings = NodeTls.required(own).withPeerAuthority(file("peers.crt"));
    try (NodeCertificates node = new NodeCertificates(settings, NEVER);
        NodeCertificates client = open(node("client", NodeTls.PEER_NAME))) {
      assertThat(node.refusalOfPeer(handshake(node.forPeers(), node.forServices()))).isEmpty();
      // It is taken as a client's, and though it has the name, as no peer's.
      ClientTls showing =
          new ClientTls(
              TlsFiles.trusting(file("peers.crt"))
                  .withIdentity(file("client.crt"), file("client.key")));
      assertThat(node.refusalOfPeer(handshake(showing.context(), node.forServices()))).isPresent();
      showing.close();
      assertThat(client.expires()).isAfter(Instant.now());
    }
  }

  @Test
  void newCertificateIsTakenUpAndAWrongOneIsNot() throws IOException {
    TlsFiles files = node("node", NodeTls.PEER_NAME);
    ca.node("next", List.of("localhost"), NodeTls.PEER_NAME, Duration.ofDays(30))
        .write(file("next.crt"), file("next.key"));
    Reloaded<Instant> expires =
        new Reloaded<>(
            files.all(),
            unused ->
                Chains.expiry(
                    Identity.read(file("node.crt"), file("node.key"), Optional.empty())
                        .chain()
                        .get(0)),
            NEVER);
    Instant first = expires.get();

    Files.copy(file("next.crt"), file("node.crt"), StandardCopyOption.REPLACE_EXISTING);
    expires.look();
    assertThat(expires.get()).as("only the certificate is new").isEqualTo(first);

    Files.copy(file("next.key"), file("node.key"), StandardCopyOption.REPLACE_EXISTING);
    expires.look();
    assertThat(expires.get()).isBefore(first);

    Files.writeString(file("node.key"), "");
    expires.look();
    assertThat(expires.get()).isBefore(first);
    expires.close();
  }

  @Test
  void filesThatWereExchangedAreNamed() throws IOException {
    TlsFiles files = node("node", NodeTls.PEER_NAME);
    TlsFiles other = node("other", NodeTls.PEER_NAME);

    assertThatExceptionOfType(TlsFileException.class)
        .isThrownBy(() -> open(files.withIdentity(file("node.key"), file("node.crt"))))
        .withMessageContaining("no private key found; the file contains: CERTIFICATE");
    assertThatExceptionOfType(TlsFileException.class)
        .isThrownBy(() -> open(files.withIdentity(file("node.crt"), other.key().orElseThrow())))
        .withMessageContaining("does not match the key in " + file("other.key"));
  }

  /// Both sides of a handshake without a network.
  ///
  /// @return the server's session
  static SSLSession handshake(SslContext from, SslContext to) throws SSLException {
    UnpooledByteBufAllocator memory = UnpooledByteBufAllocator.DEFAULT;
    SSLEngine client = from.newEngine(memory, "localhost", 1);
    SSLEngine server = to.newEngine(memory);
    ByteBuffer toServer = ByteBuffer.allocate(1 << 17);
    ByteBuffer toClient = ByteBuffer.allocate(1 << 17);
    client.beginHandshake();
    server.beginHandshake();
    for (int step = 0; step < 50; step++) {
      step(client, toServer, toClient);
      step(server, toClient, toServer);
    }
    return server.getSession();
  }

  private static void step(SSLEngine engine, ByteBuffer out, ByteBuffer in) throws SSLException {
    Runnable task = engine.getDelegatedTask();
    while (task != null) {
      task.run();
      task = engine.getDelegatedTask();
    }
    in.flip();
    SSLEngineResult read = engine.unwrap(in, ByteBuffer.allocate(1 << 17));
    in.compact();
    if (read.getStatus() != SSLEngineResult.Status.CLOSED) {
      engine.wrap(ByteBuffer.allocate(0), out);
    }
  }
}

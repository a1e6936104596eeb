package dengine.grpc.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import dengine.proto.client.ClientReadRequest;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.raft.Message;
import dengine.tls.CertificateAuthority;
import dengine.tls.ClientTls;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import dengine.tls.TlsMode;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
final class SecureTransportTest {

  private static final Duration YEAR = Duration.ofDays(365);

  @TempDir Path directory;
  private final List<AutoCloseable> opened = new ArrayList<>();
  private CertificateAuthority authority;

  @BeforeEach
  void createAuthority() throws IOException {
    authority = CertificateAuthority.create("test", YEAR);
    authority.own().write(file("ca.crt"), file("ca.key"));
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  private NodeTls tls(TlsMode mode, String name, String peerName) throws IOException {
    if (!Files.exists(file(name + ".crt"))) {
      authority
          .node(name, List.of("127.0.0.1"), peerName, YEAR)
          .write(file(name + ".crt"), file(name + ".key"));
    }
    return NodeTls.OFF
        .withFiles(
            TlsFiles.trusting(file("ca.crt"))
                .withIdentity(file(name + ".crt"), file(name + ".key")))
        .withMode(mode);
  }

  private GrpcTransport listen(int id, NodeTls tls) throws IOException {
    GrpcTransport transport =
        GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, id), PeerSecurity.of(tls));
    opened.add(transport);
    return transport;
  }

  /// Each step of a cluster's way to TLS, with nodes that are one step apart, and back.
  @ParameterizedTest
  @CsvSource({
    "OFF, ACCEPT",
    "ACCEPT, OFF",
    "ACCEPT, PREFER",
    "PREFER, ACCEPT",
    "PREFER, REQUIRE",
    "REQUIRE, PREFER",
    "REQUIRE, REQUIRE",
    "PREFER, OFF"
  })
  @Tag("slow")
  void peersOneStepApartReachEachOther(TlsMode from, TlsMode to) throws Exception {
    GrpcTransport one = listen(1, tls(from, "one", NodeTls.PEER_NAME));
    GrpcTransport two = listen(2, tls(to, "two", NodeTls.PEER_NAME));
    RecordingReceiver received = new RecordingReceiver();
    two.start(received);
    one.start(new RecordingReceiver());
    one.peer(2, two.address());

    // What is sent before there is a connection is lost.
    await()
        .until(
            () -> {
              one.send(2, new Message.Outdated(5));
              return !received.arrivals.isEmpty();
            });

    assertThat(received.next().message().term()).isEqualTo(5);
  }

  @Test
  void nonPeerWithACertificateFromTheSameCaIsRejected() throws Exception {
    GrpcTransport stranger = listen(1, tls(TlsMode.REQUIRE, "stranger", "web.example.com"));
    GrpcTransport two = listen(2, tls(TlsMode.REQUIRE, "two", NodeTls.PEER_NAME));
    RecordingReceiver received = new RecordingReceiver();
    RecordingReceiver sender = new RecordingReceiver();
    two.start(received);
    stranger.start(sender);
    stranger.peer(2, two.address());

    for (int i = 0; i < 3; i++) {
      stranger.send(2, new Message.Outdated(1));
      assertThat(sender.nextLoss()).isEqualTo(2);
    }

    assertThat(received.arrivals).isEmpty();
  }

  @Test
  void plaintextClientIsToldThatThePortRequiresTls() throws Exception {
    GrpcTransport node = listen(1, tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME));
    ManagedChannel channel = NettyChannelBuilder.forTarget(node.address()).usePlaintext().build();
    opened.add(channel::shutdownNow);

    for (int i = 0; i < 3; i++) {
      assertThatExceptionOfType(StatusRuntimeException.class)
          .isThrownBy(() -> ask(channel))
          .withMessageContaining("UNAVAILABLE: this port takes TLS only");
    }
  }

  @Test
  void plaintextPeerIsReportedInWords() throws Exception {
    assertThat(whyUnreachable(listen(1, NodeTls.OFF), "ca.crt"))
        .startsWith("UNAVAILABLE the peer does not use TLS");
  }

  @Test
  void peerFromAnotherCaIsReportedInWords() throws Exception {
    CertificateAuthority.create("test", YEAR).own().write(file("other.crt"), file("other.key"));
    GrpcTransport peer = listen(1, tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME));

    assertThat(whyUnreachable(peer, "other.crt"))
        .startsWith("UNAVAILABLE this node does not trust the peer's CA");
  }

  private String whyUnreachable(GrpcTransport peer, String trusted) throws Exception {
    ManagedChannel channel = secure(peer, TlsFiles.trusting(file(trusted)));
    return PeerLink.reason(
        catchThrowableOfType(StatusRuntimeException.class, () -> ask(channel)).getStatus());
  }

  /// A client that does not even speak HTTP/2 is cut off instead of read on.
  @Test
  void anyOtherPlaintextClosesTheConnection() throws Exception {
    GrpcTransport node = listen(1, tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME));
    try (Socket other = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
      other.setSoTimeout(30_000);
      other.getOutputStream().write("GET / HTTP/1.1\r\nHost: n\r\n\r\n".getBytes(US_ASCII));
      assertThat(other.getInputStream().readAllBytes()).hasSizeLessThan(500);
    }
  }

  @Test
  void clientNeedsACertificateOnlyWhereItIsDemanded() throws Exception {
    NodeTls open = tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME);
    authority.client("alice", YEAR).write(file("alice.crt"), file("alice.key"));
    TlsFiles nobody = TlsFiles.trusting(file("ca.crt"));
    TlsFiles alice = nobody.withIdentity(file("alice.crt"), file("alice.key"));
    GrpcTransport tolerant = listen(1, open);
    GrpcTransport strict = listen(2, open.withClientCertificates());

    ask(secure(tolerant, nobody));
    ask(secure(strict, alice));
    ManagedChannel rejected = secure(strict, nobody);
    assertThatExceptionOfType(StatusRuntimeException.class)
        .isThrownBy(() -> ask(rejected))
        .satisfies(e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE));
  }

  /// The handshake fails, so no method is reached.
  @Test
  void certificatesThatHaveExpiredOrComeFromAnotherCaAreRejected() throws Exception {
    GrpcTransport node =
        listen(1, tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME).withClientCertificates());
    CertificateAuthority namesake = CertificateAuthority.create("test", YEAR);

    ask(showing(node, authority.client("alice", YEAR)));

    for (CertificateAuthority.Issued wrong :
        List.of(
            authority.client("alice", Duration.ofMinutes(-30)), namesake.client("alice", YEAR))) {
      ManagedChannel rejected = showing(node, wrong);
      assertThatExceptionOfType(StatusRuntimeException.class)
          .isThrownBy(() -> ask(rejected))
          .satisfies(e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE));
    }
  }

  private ManagedChannel showing(GrpcTransport node, CertificateAuthority.Issued shown)
      throws IOException {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(node.address())
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(authority.own().certificate())
                    .keyManager(shown.key(), shown.certificate())
                    .build())
            .build();
    opened.add(channel::shutdownNow);
    return channel;
  }

  /// One that never finishes a handshake costs a connection for some seconds, and nothing else.
  @Test
  @Tag("slow")
  void silentConnectionsDoNotKeepOthersOut() throws Exception {
    GrpcTransport node = listen(1, tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME));
    for (int i = 0; i < 200; i++) {
      Socket silent = new Socket(InetAddress.getLoopbackAddress(), node.port());
      opened.add(silent);
      silent.getOutputStream().write(22);
    }

    ask(secure(node, TlsFiles.trusting(file("ca.crt"))));
  }

  @Test
  void aDirectlyServedCallShowsTheCertificateOfItsClient() throws Exception {
    AtomicReference<SSLSession> session = new AtomicReference<>();
    GrpcTransport node = listen(1, tls(TlsMode.REQUIRE, "one", NodeTls.PEER_NAME));
    node.server()
        .registerDirect(
            ServerInterceptors.intercept(
                new RaftClientServiceGrpc.RaftClientServiceImplBase() {}.bindService(),
                new ServerInterceptor() {
                  @Override
                  public <Q, R> ServerCall.Listener<Q> interceptCall(
                      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                    session.set(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
                    return next.startCall(call, headers);
                  }
                }));
    authority.client("ada", YEAR).write(file("ada.crt"), file("ada.key"));
    ManagedChannel ada =
        secure(
            node, TlsFiles.trusting(file("ca.crt")).withIdentity(file("ada.crt"), file("ada.key")));

    assertThatExceptionOfType(StatusRuntimeException.class)
        .isThrownBy(
            () ->
                RaftClientServiceGrpc.newBlockingStub(ada)
                    .handleClientRead(ClientReadRequest.getDefaultInstance()))
        .withMessageContaining("UNIMPLEMENTED");

    assertThat(session.get().getPeerPrincipal().getName()).contains("CN=ada");
  }

  private ManagedChannel secure(GrpcTransport node, TlsFiles files) {
    try (ClientTls tls = new ClientTls(files)) {
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(node.address())
              .directExecutor()
              .sslContext(tls.context())
              .build();
      opened.add(channel::shutdownNow);
      return channel;
    }
  }

  private static void ask(ManagedChannel channel) {
    var unused =
        HealthGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .check(HealthCheckRequest.getDefaultInstance());
  }
}

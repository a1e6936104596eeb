package dengine.grpc.admin;

import static dengine.grpc.admin.ClusterSearch.NothingFound.DROPPED;
import static dengine.grpc.admin.ClusterSearch.NothingFound.EMPTY;
import static dengine.grpc.admin.ClusterSearch.NothingFound.SILENT;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestPorts;
import dengine.fixtures.network.TcpProxy;
import dengine.grpc.admin.ClusterSearch.Response;
import dengine.grpc.admin.ClusterSearch.Result;
import dengine.grpc.admin.ClusterSearch.Undecided;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.StatusRequest;
import dengine.proto.v1.StatusResponse;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import dengine.tls.TlsMode;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What a search concludes from forwarders, with and without a node behind them.
@Timeout(60)
final class ClusterSearchTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration DAY = Duration.ofDays(1);
  private static final Status STARTING = Status.UNAVAILABLE.withDescription("the node is starting");
  private static final Status NO_UPSTREAM =
      Status.UNAVAILABLE.withDescription("no healthy upstream");

  @TempDir Path directory;
  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aForwarderWithoutANodeIsNoMember(boolean tls) throws IOException {
    PeerSecurity security = security(tls);
    TcpProxy resets = open(TcpProxy.to(TestPorts.port()));
    ServerSocket closes = listen();
    Thread.ofPlatform().daemon().start(() -> acceptAndClose(closes));

    assertThat(probe(resets.address(), security, PATIENCE)).isEqualTo(DROPPED);
    assertThat(probe(address(closes), security, PATIENCE)).isEqualTo(DROPPED);
    assertThat(probe(address(listen()), security, Duration.ofMillis(200))).isEqualTo(SILENT);
  }

  @Test
  void aGrpcProxyWithoutANodeIsNoMember() throws IOException {
    String proxy = respondingWith(NO_UPSTREAM);

    Result result = ClusterSearch.run(List.of(proxy), 0, PeerSecurity.OFF, "", PATIENCE);

    assertThat(result.isDecided()).isTrue();
    assertThat(result.unanswered()).containsExactly(proxy);
  }

  @Test
  void oneDroppedConnectionDoesNotEndTheWaitForAStartingNode() throws IOException {
    String node = respondingWith(STARTING, STARTING, STARTING, NO_UPSTREAM, Status.UNIMPLEMENTED);

    Result result = ClusterSearch.run(List.of(node), 0, PeerSecurity.OFF, "", PATIENCE);

    assertThat(result.unanswered()).isEmpty();
  }

  @Test
  void oneDroppedConnectionDoesNotDecideASearchWhoseTimeIsOver() throws IOException {
    String node = respondingWith(NO_UPSTREAM, STARTING);

    Result result = ClusterSearch.run(List.of(node), 0, PeerSecurity.OFF, "", Duration.ZERO);

    assertThat(result.isDecided()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, true", "false, true", "true, false"})
  @Tag("medium")
  void aStartingNodeBehindAForwarderMayHaveData(boolean probeHasTls, boolean nodeHasTls)
      throws IOException {
    PeerSecurity tls = security(probeHasTls || nodeHasTls);
    var options = TransportOptions.of("127.0.0.1:0", 0, 1);
    GrpcTransport node = open(GrpcTransport.listen(options, nodeHasTls ? tls : PeerSecurity.OFF));
    node.server().expectServices(true);
    String forwarder = open(TcpProxy.to(node.port())).address();

    Response response = probe(forwarder, probeHasTls ? tls : PeerSecurity.OFF, PATIENCE);

    assertThat(response).isInstanceOf(Undecided.class);
  }

  @Test
  void silenceIsWaitedForOnlyWhereAPausedMemberCouldBeMissed() {
    assertThat(conclude(false, EMPTY, EMPTY, SILENT, EMPTY).isDecided()).isFalse();

    assertThat(conclude(true, EMPTY, EMPTY, SILENT, EMPTY).unanswered()).containsExactly("4");
    assertThat(conclude(false, SILENT, SILENT, EMPTY, EMPTY).isDecided()).isTrue();
    assertThat(conclude(false, EMPTY, EMPTY, SILENT, SILENT).isDecided()).isTrue();
    assertThat(conclude(true, new Undecided("starting"), SILENT).isDecided()).isFalse();
  }

  /// The responses of the nodes from 2 on, of which two are initial members.
  private static Result conclude(boolean isOverdue, Response... responses) {
    SequencedMap<String, Response> byAddress = new LinkedHashMap<>();
    for (Response response : responses) {
      byAddress.put(String.valueOf(byAddress.size() + 2), response);
    }
    return Result.of(byAddress, 2, isOverdue);
  }

  /// The address of a server that fails each call with the next status, and repeats the last one.
  private String respondingWith(Status... script) throws IOException {
    GrpcTransport server = open(GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, 1)));
    AtomicInteger calls = new AtomicInteger();
    var service =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<StatusResponse> caller) {
            int next = Math.min(calls.getAndIncrement(), script.length - 1);
            caller.onError(script[next].asException());
          }
        };
    server.server().register(service.bindService(), false);
    return server.address();
  }

  private static Response probe(String address, PeerSecurity security, Duration timeout) {
    return ClusterSearch.probe(address, security, "", 0, timeout);
  }

  /// Reads what the client sends, because closing with unread data would reset the connection.
  private static void acceptAndClose(ServerSocket listener) {
    try (Socket client = listener.accept()) {
      client.shutdownOutput();
      client.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private PeerSecurity security(boolean tls) throws IOException {
    if (!tls) {
      return PeerSecurity.OFF;
    }
    Path ca = directory.resolve("ca.crt");
    Path certificate = directory.resolve("node.crt");
    Path key = directory.resolve("node.key");
    CertificateAuthority authority = CertificateAuthority.create("test", DAY);
    authority.own().write(ca, directory.resolve("ca.key"));
    authority.node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, DAY).write(certificate, key);
    TlsFiles files = TlsFiles.trusting(ca).withIdentity(certificate, key);
    return open(PeerSecurity.of(NodeTls.OFF.withFiles(files).withMode(TlsMode.REQUIRE)));
  }

  private ServerSocket listen() throws IOException {
    return open(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
  }

  private static String address(ServerSocket listener) {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }
}

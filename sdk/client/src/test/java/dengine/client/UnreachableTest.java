package dengine.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dengine.api.ClusterUnavailableException;
import dengine.fixtures.TestPorts;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

/// The errors of a client that no server serves.
final class UnreachableTest {

  /// A call may expire before the first connection attempt has failed, so the tests repeat it.
  private static final Duration DEADLINE = Duration.ofMillis(100);

  @Test
  void aServerWithoutClientServicesIsRecognised() throws IOException {
    Server peersOnly =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .build()
            .start();
    try (GrpcClient client =
        GrpcClient.builder("127.0.0.1:" + peersOnly.getPort()).deadline(DEADLINE).connect()) {
      await()
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> client.put("k", "v"))
                      .isInstanceOf(ClusterUnavailableException.class)
                      .hasMessageContaining("no node could be reached within 100 ms")
                      .hasMessageContaining("127.0.0.1:" + peersOnly.getPort())
                      .hasMessageContaining("does not serve clients: it is an embedded engine"));
    } finally {
      peersOnly.shutdownNow();
    }
  }

  @Test
  void anHttpServerIsRecognised() throws IOException {
    HttpServer http =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.start();
    String address = "127.0.0.1:" + http.getAddress().getPort();
    try (GrpcClient client = GrpcClient.builder(address).deadline(DEADLINE).connect()) {
      await()
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> client.put("k", "v"))
                      .isInstanceOf(ClusterUnavailableException.class)
                      .hasMessageContaining(
                          address + ": responds, but not with gRPC: this may be the HTTP address"));
    } finally {
      http.stop(0);
    }
  }

  @Test
  void eachServerThatCannotBeReachedIsNamedWithTheReason() throws IOException {
    int free = TestPorts.port();
    try (GrpcClient client = GrpcClient.builder("127.0.0.1:" + free).deadline(DEADLINE).connect()) {
      await()
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> client.put("k", "v"))
                      .isInstanceOf(ClusterUnavailableException.class)
                      .hasMessageContaining("127.0.0.1:" + free + ": UNAVAILABLE"));
      await()
          .untilAsserted(
              () ->
                  assertThatThrownBy(client.admin()::members)
                      .isInstanceOf(ClusterUnavailableException.class)
                      .hasMessageContaining("Connection refused"));
    }
  }

  @Test
  void aWatchThatTimesOutNamesTheServerThatItWaitedFor() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertWatchErrorNames("127.0.0.1:" + silent.getLocalPort());
    }
  }

  @Test
  void aWatchThatTimesOutNamesTheServerThatFailed() throws IOException {
    assertWatchErrorNames(TestPorts.address());
  }

  private static void assertWatchErrorNames(String address) {
    try (GrpcClient client = GrpcClient.builder(address).deadline(DEADLINE).connect()) {
      assertThatThrownBy(() -> client.watch("k"))
          .isInstanceOf(ClusterUnavailableException.class)
          .hasMessageContaining("last error: " + address + ": ");
    }
  }

  /// Repeated, because whether Netty's loop closes what is left depends on a race.
  @RepeatedTest(20)
  void clientClosedWhileAuthenticatingLeavesNoConnection() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      GrpcClient client =
          GrpcClient.builder("127.0.0.1:" + silent.getLocalPort())
              .user("app", "secret".toCharArray())
              .connect();
      try (Socket accepted = silent.accept()) {
        accepted.setSoTimeout(30_000);
        InputStream sent = accepted.getInputStream();
        assertThat(sent.read()).isNotNegative();

        client.close();

        assertThatCode(sent::readAllBytes).doesNotThrowAnyException();
      }
    }
  }
}

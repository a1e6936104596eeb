package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestPorts;
import dengine.fixtures.fake.FakeAdmin;
import dengine.fixtures.fake.FakeLifecycle;
import dengine.fixtures.fake.FakeStore;
import dengine.grpc.admin.ClusterSearch;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import dengine.grpc.fake.FakeService;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.AdminGrpc.AdminBlockingStub;
import dengine.proto.v1.ListMembersRequest;
import dengine.raft.ClusterVersion;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A node that listens already and has no services yet.
@Timeout(60)
final class StartingNodeTest {

  private GrpcTransport transport;
  private ManagedChannel channel;
  private AdminBlockingStub server;

  @BeforeEach
  void listen() throws Exception {
    transport = GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, 1));
    channel =
        NettyChannelBuilder.forTarget(transport.address()).directExecutor().usePlaintext().build();
    server = AdminGrpc.newBlockingStub(channel);
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    transport.close();
  }

  @Test
  void aSearchForTheClusterIsUndecidedUntilTheNodeSaysThatItIsEmpty() {
    transport.server().expectServices(true);
    List<String> addresses = List.of(TestPorts.address(), transport.address());
    assertThat(ClusterSearch.run(addresses, 2, PeerSecurity.OFF, "", Duration.ZERO).undecided())
        .singleElement()
        .asString()
        .contains(transport.address(), "starting");

    transport.server().declareEmpty();

    ClusterSearch.Result result =
        ClusterSearch.run(addresses, 2, PeerSecurity.OFF, "", Duration.ZERO);
    assertThat(result.isDecided()).isTrue();
    assertThat(result.found()).isEmpty();
  }

  @Test
  void callsAreUnavailableUntilTheServicesAreRegistered() {
    transport.server().expectServices(true);
    Status early = ask();
    assertThat(early.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(early.getDescription()).contains("starting");

    FakeStore store = new FakeStore();
    try (ClientServices services =
        ClientServices.on(
            transport,
            new FakeService(store),
            List.of(),
            new MemberServices.Member(
                new FakeAdmin(),
                new FakeLifecycle(1),
                FakeNode::status,
                () -> FakeNode.replicas(ClusterVersion.OLDEST),
                null,
                () -> 0),
            ServiceOptions.DEFAULT)) {
      transport.server().expectServices(false);
      assertThat(server.listMembers(ListMembersRequest.getDefaultInstance()).getLeaderId())
          .isEqualTo(1);
    }
  }

  @Test
  void anHttpRequestWaitsUntilTheNodeHasStarted() throws Exception {
    transport.server().expectServices(true);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
      socket
          .getOutputStream()
          .write("GET /early HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      assertThat(ask().getCode()).isEqualTo(Status.Code.UNAVAILABLE); // time for it to arrive

      transport
          .server()
          .serveHttp(
              (request, exchange) ->
                  exchange.respond(HttpResponseStatus.OK, "text/plain", request.uri()));
      transport.server().expectServices(false);

      assertThat(socket.getInputStream())
          .asString(StandardCharsets.US_ASCII)
          .startsWith("HTTP/1.1 200")
          .endsWith("/early");
    }
  }

  @Test
  void aNodeWithoutClientServicesRespondsWithUnimplemented() {
    assertThat(ask().getCode()).isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  private Status ask() {
    return Assertions.catchThrowableOfType(
            StatusRuntimeException.class,
            () -> server.listMembers(ListMembersRequest.getDefaultInstance()))
        .getStatus();
  }
}

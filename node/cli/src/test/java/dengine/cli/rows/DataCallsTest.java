package dengine.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.context.GrpcConnector;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.DataToolsGrpc;
import dengine.proto.v1.RowChange;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class DataCallsTest {
  private static final Duration LONG = Duration.ofSeconds(90);

  private static final class BusyService extends DataToolsGrpc.DataToolsImplBase {
    private final AtomicLong calls = new AtomicLong();

    @Override
    public void changeRows(ChangeRowsRequest request, StreamObserver<ChangeRowsResponse> caller) {
      caller.onNext(
          ChangeRowsResponse.newBuilder().setServiceCalls(calls.incrementAndGet()).build());
      caller.onCompleted();
    }
  }

  @Test
  void responsesTellThePaceThatTheServiceIsInUse() throws IOException {
    Server node =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new BusyService())
            .build()
            .start();
    List<String> addresses = List.of("127.0.0.1:" + node.getPort());
    var target = new DataCalls.Target("shop", false);
    try (var calls = new DataCalls(new GrpcConnector(), addresses, LONG, LONG, target, _ -> {})) {
      calls.check(List.of(RowChange.getDefaultInstance()));
      assertThat(calls.pace().isInUse()).isFalse();

      calls.check(List.of(RowChange.getDefaultInstance()));
      assertThat(calls.pace().isInUse()).isTrue();
    } finally {
      node.shutdownNow();
    }
  }
}

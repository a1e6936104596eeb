package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dengine.fixtures.TestPorts;
import dengine.proto.client.ClientWriteRequest;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.server.config.ServerConfig;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// One server of three, alone.
@Timeout(60)
final class LeaderlessServerTest {

  @Test
  void aNewNodeSendsClientsOfTheOriginalOnToTheNextOne(@TempDir Path directory) throws Exception {
    String own = TestPorts.address();
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", own)
            .set(
                "cluster.initial_cluster",
                "1=" + own + ",2=" + TestPorts.address() + ",3=" + TestPorts.address())
            .build();
    ClientWriteRequest.Builder put = ClientWriteRequest.newBuilder();
    put.getCommandBuilder().getInsertBuilder().setKey(ByteString.copyFromUtf8("key"));
    ManagedChannel channel = ManagedChannelBuilder.forTarget(own).usePlaintext().build();

    try (StandaloneEngine _ = StandaloneEngine.start(config)) {
      Throwable rejection =
          catchThrowable(
              () -> RaftClientServiceGrpc.newBlockingStub(channel).handleClientWrite(put.build()));

      assertThat(Status.fromThrowable(rejection).getCode())
          .isEqualTo(Status.Code.FAILED_PRECONDITION);
    } finally {
      channel.shutdownNow();
    }
  }
}

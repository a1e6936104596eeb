package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dengine.proto.client.ClientWriteRequest;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.proto.client.WriteCommand;
import dengine.server.config.ServerConfig;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerMetricsTest {

  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"1ms, 1", "1h, 0", "0s, 0"})
  void aWriteAppearsInEveryHistogramAndIsSlowAboveTheThreshold(String threshold, int slow) {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .set("monitoring.slow_request_threshold", threshold)
            .build();
    try (StandaloneEngine server = StandaloneEngine.start(config)) {
      server.engine().waitReady(LONG);
      server.engine().node().writeStages().fsync().listen(_ -> delayTheDisk());

      put(server.address(), "greeting", "hello");

      String bucket =
          "dengine_request_duration_seconds_bucket"
              + "{kind=\"write\",node=\"1\",protocol=\"native\",le=\"+Inf\"} 1";
      await().untilAsserted(() -> assertThat(server.scrapeMetrics()).contains(bucket));
      for (String stage : List.of("fsync", "commit", "apply")) {
        assertThat(server.scrapeMetrics())
            .containsPattern(stage + "_duration_seconds_bucket.*Inf\"} [1-9]");
      }
      assertThat(server.metrics().get("dengine.request.slow").counter().count()).isEqualTo(slow);
    }
  }

  private static void delayTheDisk() {
    await().pollDelay(Duration.ofMillis(5)).until(() -> true);
  }

  @Test
  void aServerThatHoldsUpgradesReportsThatWithItsRelease() {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .set("cluster.auto_upgrade", "false")
            .build();
    try (StandaloneEngine server = StandaloneEngine.start(config)) {
      var self = server.engine().node().replicas().members().getFirst();

      assertThat(self.holdsUpgrade()).isTrue();
      assertThat(server.scrapeMetrics())
          .contains("dengine_release_info{node=\"1\",release=\"" + self.release() + "\"} 1");
    }
  }

  @Test
  void remoteRequestsAreCountedAndThoseOfTheApplicationAreNot() {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .build();
    try (StandaloneEngine server = StandaloneEngine.start(config)) {
      server.engine().waitReady(LONG);
      server.engine().client().put("greeting", "hello");
      assertThat(requests(server)).isZero();

      put(server.address(), "greeting", "hello");

      assertThat(requests(server)).isEqualTo(1);
      var writes = server.metrics().get("dengine.client.writes").functionTimer();
      // The response may arrive before the write is counted.
      await().until(() -> writes.totalTime(TimeUnit.NANOSECONDS) > 0);
      assertThat(writes.count()).isEqualTo(1);
    }
  }

  private static double requests(StandaloneEngine server) {
    return server.metrics().get("dengine.client.requests").functionCounter().count();
  }

  private static void put(String address, String key, String value) {
    WriteCommand.Insert insert =
        WriteCommand.Insert.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    ManagedChannel channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
    try {
      var response =
          RaftClientServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(LONG.toSeconds(), TimeUnit.SECONDS)
              .handleClientWrite(
                  ClientWriteRequest.newBuilder()
                      .setCommand(WriteCommand.newBuilder().setInsert(insert))
                      .build());
      assertThat(response.getErrorValue()).isZero();
    } finally {
      channel.shutdownNow();
    }
  }
}

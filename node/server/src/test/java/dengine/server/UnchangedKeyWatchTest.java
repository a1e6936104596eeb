package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.client.GrpcClient;
import dengine.fixtures.TestPorts;
import dengine.kv.VersionHistory;
import dengine.proto.etcd.WatchCreateRequest;
import dengine.proto.etcd.WatchGrpc;
import dengine.proto.etcd.WatchRequest;
import dengine.proto.etcd.WatchResponse;
import dengine.server.config.ServerConfig;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Watches of a single key from a revision that has been compacted.
@Timeout(120)
final class UnchangedKeyWatchTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Bytes KEY = Bytes.of("config");

  private final String address = TestPorts.address();
  private StandaloneEngine server;
  @TempDir Path directory;

  @AfterEach
  void stop() {
    server.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aWatchGetsTheWriteAtItsStartAndThenLaterChanges(String store) throws Exception {
    start(store);
    long lease = client().leases().grant(Duration.ofHours(1)).id();
    long written =
        client()
            .commit(
                Transaction.of(
                    Operation.put("another", "a"),
                    Operation.put("config", "old", TimeToLive.of(lease))))
            .revision();
    compactAutomatically();
    WatchOptions fromWrite = WatchOptions.DEFAULT.from(written).withPreviousValues();

    try (Watch other = client().watch(Bytes.of("another"), fromWrite);
        Watch atWrite = client().watch(KEY, fromWrite);
        Watch afterWrite = client().watch(KEY, fromWrite.from(written + 1))) {
      long changed = client().put("config", "new");

      WatchEvent change =
          new WatchEvent.Put(changed, KEY, Bytes.of("new"), Optional.of(Bytes.of("old")));
      assertThat(other.next())
          .isEqualTo(
              new WatchEvent.Put(written, Bytes.of("another"), Bytes.of("a"), Optional.empty()));
      assertThat(atWrite.next())
          .isEqualTo(new WatchEvent.Put(written, KEY, Bytes.of("old"), Optional.empty()));
      assertThat(atWrite.next()).isEqualTo(change);
      assertThat(afterWrite.next()).isEqualTo(change);
    }
    var first = firstEtcdResponse(written).getEvents(0).getKv();
    assertThat(first.getModRevision()).isEqualTo(written);
    assertThat(first.getValue().toStringUtf8()).isEqualTo("old");
    assertThat(first.getLease()).isEqualTo(lease);
  }

  @Test
  void aPreviousValueThatIsGoneIsNeverReportedAsAbsentNatively() throws Exception {
    start("memory");
    client().put("config", "older");
    long written = client().put("config", "old");
    compactAutomatically();
    WatchOptions fromWrite = WatchOptions.DEFAULT.from(written);

    assertThatThrownBy(() -> client().watch(KEY, fromWrite.withPreviousValues()))
        .isInstanceOf(CompactedException.class);
    try (Watch watch = client().watch(KEY, fromWrite)) {
      assertThat(watch.next().revision()).isEqualTo(written);
    }
    assertThat(firstEtcdResponse(written).getEvents(0).hasPrevKv()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "deleted", "recreated", "compacted by a client"})
  void aWatchThatCouldMissAChangeIsRejected(String how) throws Exception {
    start("memory");
    long written = client().put("config", "old");
    switch (how) {
      case "changed" -> client().put("config", "new");
      case "deleted" -> client().delete("config");
      case "recreated" -> {
        client().delete("config");
        client().put("config", "old");
      }
      default -> client().compact(client().put("other", ""));
    }
    compactAutomatically();

    assertThatThrownBy(() -> client().watch(KEY, WatchOptions.DEFAULT.from(written)))
        .isInstanceOf(CompactedException.class);
    assertThat(firstEtcdResponse(written).getCompactRevision()).isGreaterThan(written);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aRemoteWatchResumesAfterItsLastEventWhenTheServerRestarts(String store) throws Exception {
    start(store);
    client().put("config", "older");
    try (GrpcClient remote = GrpcClient.builder(address).deadline(LONG).connect();
        Watch watch = remote.watch(KEY, WatchOptions.DEFAULT.withPreviousValues())) {
      long written = client().put("config", "old");
      assertThat(watch.next().revision()).isEqualTo(written);
      compactAutomatically();
      var _ = server.engine().admin().withDeadline(LONG).createSnapshot();

      server.close();
      start(store);
      long changed = client().put("config", "new");

      WatchEvent next = watch.next();
      while (next instanceof WatchEvent.Progress) {
        next = watch.next();
      }
      assertThat(next)
          .isEqualTo(
              new WatchEvent.Put(changed, KEY, Bytes.of("new"), Optional.of(Bytes.of("old"))));
    }
  }

  /// Writes other keys until neither the history nor the recent changes have anything earlier.
  private void compactAutomatically() {
    long last = client().put("other", "");
    for (int i = 0; i < 30; i++) {
      client().put("other", "" + i);
    }
    VersionHistory history = server.engine().store().history();
    await().atMost(LONG).until(() -> history.oldestChanges() > last && history.size() <= 10);
  }

  private WatchResponse firstEtcdResponse(long from) throws Exception {
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFrom(KEY.toByteArray()))
            .setStartRevision(from)
            .setPrevKv(true);
    ManagedChannel channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
    try {
      var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
      stream.write(WatchRequest.newBuilder().setCreateRequest(create).build());
      assertThat(stream.read().getCreated()).isTrue();
      return stream.read();
    } finally {
      channel.shutdownNow();
    }
  }

  private void start(String store) {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.toString())
                .set("cluster.initial_cluster", "1=" + address)
                .set("cluster.listen_address", address)
                .set("storage.state_machine", store)
                .set("storage.history.max_versions", "10")
                .set("raft.watch.event_queue_size", "16")
                .build());
    server.engine().waitReady(LONG);
    await().atMost(LONG).until(() -> server.engine().store().history().isDurable());
  }

  private Client client() {
    return server.engine().client().withDeadline(LONG);
  }
}

package dengine.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.KeyValue;
import dengine.api.WatchOptions;
import dengine.cli.Shell;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.etcd.EtcdServer;
import dengine.fixtures.TestPorts;
import dengine.proto.etcd.WatchCreateRequest;
import dengine.proto.etcd.WatchGrpc;
import dengine.proto.etcd.WatchRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The revisions and terms of a restored cluster.
@Timeout(120)
final class RestoredClusterTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path tempDir;
  private final Shell shell = new Shell();
  private final Map<Integer, EmbeddedEngine> engines = new TreeMap<>();
  private final List<MemberAddress> members = List.of(MemberAddress.voter(1, TestPorts.address()));

  @AfterEach
  void stop() {
    engines.values().forEach(EmbeddedEngine::close);
  }

  @Test
  void revisionsContinueAboveThoseOfTheOldClusterAndKeysKeepTheirs() throws Exception {
    Path backup = backup();
    KeyValue before;
    long lastOld;
    try (EmbeddedEngine old = EmbeddedEngine.start(tempDir.resolve("old"))) {
      old.waitReady(LONG);
      before = old.client().get("greeting").orElseThrow();
      lastOld = old.client().put("greeting", "lost");
    }

    Client client = restoreAlone(backup);

    assertThat(client.get("greeting")).contains(before);
    assertThat(client.put("greeting", "new")).isGreaterThan(lastOld + 999_999_999_000L);
    assertThatThrownBy(
            () -> client.watch(Bytes.of("greeting"), WatchOptions.DEFAULT.from(lastOld + 1)))
        .isInstanceOf(CompactedException.class);
  }

  /// The key looks unchanged since that revision, but the client has seen a value that is lost.
  @Test
  void anEtcdWatchOfOneKeyCannotResumeFromARevisionOfTheOldCluster() throws Exception {
    restoreAlone(backup(), "--bump-revision=100");
    var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("greeting"));

    try (EtcdServer etcd = EtcdServer.start(engines.get(1), "127.0.0.1:0")) {
      ManagedChannel channel = NettyChannelBuilder.forTarget(etcd.address()).usePlaintext().build();
      try {
        var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
        stream.write(
            WatchRequest.newBuilder().setCreateRequest(create.setStartRevision(50)).build());
        assertThat(stream.read().getCreated()).isTrue();
        engines.get(1).client().put("greeting", "new");

        assertThat(stream.read().getCompactRevision()).isPositive();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void termsContinueFromTheTimeInSeconds() throws Exception {
    long before = Instant.now().getEpochSecond();

    restoreAlone(backup());

    assertThat(engines.get(1).node().role().term())
        .isBetween(before + 1, Instant.now().getEpochSecond() + 60);
  }

  @Test
  void aTermThatIsNotBehindTheClockRisesByOne() throws Exception {
    Path backup = backup();
    restoreAlone(backup);
    long term = engines.get(1).node().role().term();
    try (OutputStream out = Files.newOutputStream(backup)) {
      var _ = engines.get(1).admin().withDeadline(LONG).saveSnapshot(out);
    }
    stop(1);
    Files.move(tempDir.resolve("alone"), tempDir.resolve("first"));

    restoreAlone(backup, "--bump-revision=0");

    // The election adds another one.
    assertThat(engines.get(1).node().role().term()).isEqualTo(term + 2);
  }

  @Test
  void aBumpOfZeroSkipsNoRevision() throws Exception {
    Client client = restoreAlone(backup(), "--bump-revision=0");

    long written = client.get("greeting").orElseThrow().modRevision();

    // The new leader's no-op lies between them.
    assertThat(client.put("greeting", "new")).isEqualTo(written + 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"-1", "1000000000000001"})
  void aBumpOutOfRangeWritesNothing(String skipped) throws Exception {
    assertThat(shell.run(restoreAloneCommand(backup(), "--bump-revision=" + skipped))).isEqualTo(2);

    assertThat(shell.err).contains("--bump-revision " + skipped + ": permitted: 0 to ");
    assertThat(tempDir.resolve("alone")).doesNotExist();
  }

  private Client restoreAlone(Path backup, String... options) {
    assertThat(shell.run(restoreAloneCommand(backup, options))).as(shell.err).isZero();
    EngineConfig config = EngineConfig.of(1, members, tempDir.resolve("alone"));
    engines.put(1, EmbeddedEngine.start(config));
    engines.get(1).waitReady(LONG);
    return engines.get(1).client().withDeadline(LONG);
  }

  private String[] restoreAloneCommand(Path backup, String... options) {
    Stream<String> command =
        Stream.of("snapshot", "restore", backup.toString(), "--dir=" + tempDir.resolve("alone"));
    return Stream.concat(command, Stream.of(options)).toArray(String[]::new);
  }

  private Path backup() throws IOException {
    Path backup = tempDir.resolve("backup.snap");
    try (EmbeddedEngine engine = EmbeddedEngine.start(tempDir.resolve("old"));
        OutputStream out = Files.newOutputStream(backup)) {
      engine.waitReady(LONG);
      engine.client().put("greeting", "hello");
      var _ = engine.admin().withDeadline(LONG).createSnapshot();
      var _ = engine.admin().saveSnapshot(out);
    }
    return backup;
  }

  private void stop(int id) {
    engines.remove(id).close();
  }
}

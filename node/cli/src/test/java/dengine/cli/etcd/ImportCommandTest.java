package dengine.cli.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.RangeQuery;
import dengine.cli.Shell;
import dengine.cli.context.Connector;
import dengine.cli.context.GrpcConnector;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.etcd.bolt.BoltFile;
import dengine.fixtures.network.LinkMode;
import dengine.fixtures.network.TcpProxy;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrantRequest;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.MaintenanceGrpc;
import dengine.proto.etcd.PutRequest;
import dengine.proto.etcd.SnapshotRequest;
import dengine.server.StandaloneEngine;
import dengine.server.config.HostPort;
import dengine.server.config.ServerConfig;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A snapshot that etcd 3.7.4 wrote, copied into a server. It has 300 keys below `many/`, of which
/// every third was written again and every tenth deleted, a large one, one of bytes, one that was
/// deleted and written again, and two with a lease of 600 s.
final class ImportCommandTest {

  private static final int KEYS = 275;
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path tempDir;
  private final Shell shell = new Shell();
  private byte[] content;
  private Path snapshot;
  private StandaloneEngine server;

  @BeforeEach
  void start() throws IOException {
    try (InputStream packed =
            Objects.requireNonNull(getClass().getResourceAsStream("/etcd/snapshot.db.gz"));
        InputStream in = new GZIPInputStream(packed)) {
      content = in.readAllBytes();
    }
    snapshot = Files.write(tempDir.resolve("etcd.db"), content);
    startServer("1MiB");
  }

  private void startServer(String largestValue) {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", tempDir.resolve("data").toString())
                .set("cluster.listen_address", "127.0.0.1:0")
                .set("limits.max_value_size", largestValue)
                .build());
    server.engine().waitReady(Duration.ofSeconds(30));
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_ENDPOINTS", server.address());
  }

  /// Connects in process. A remote client resends a write after 600 ms of silence, and a rejection
  /// of that second attempt is an unknown outcome, because another node may have a higher limit.
  private void restartWithSmallValues() {
    server.close();
    startServer("10KiB");
    shell.connector = connectingTo(server.engine().newClient().withDeadline(LONG));
  }

  @AfterEach
  void stop() {
    server.close();
  }

  /// With the default timeout, a busy machine can leave the outcome of a write unknown.
  private int runImport(Path file, String... options) {
    List<String> command = new ArrayList<>(List.of("import", file.toString(), "--timeout=1m"));
    command.addAll(List.of(options));
    return shell.run(command.toArray(String[]::new));
  }

  private Client client() {
    return server.engine().client().withDeadline(LONG);
  }

  private long count() {
    return client().query(RangeQuery.of(KeyRange.all())).count();
  }

  @Test
  void theNewestVersionOfEachKeyIsCopied() {
    assertThat(runImport(snapshot, "-o", "json")).as(shell.err).isZero();

    assertThat(shell.out).isEqualToIgnoringNewLines("{\"keys\":" + KEYS + ",\"leases\":1}");
    assertThat(shell.err).contains("warning: the keys have new revisions", "--dir");
    assertThat(count()).isEqualTo(KEYS);
    assertThat(text("many/001")).isEqualTo("v1");
    assertThat(text("many/003")).isEqualTo("w3");
    assertThat(client().get("many/010")).isEmpty();
    assertThat(text("again")).isEqualTo("2");
    assertThat(text("large")).hasSize(20_000);
    assertThat(client().get(Bytes.of((byte) 0, (byte) 0xff))).isPresent();
    assertThat(client().leases().status(0x4711).orElseThrow().keys())
        .containsExactly(Bytes.of("leased/1"), Bytes.of("leased/2"));
  }

  @Test
  void aNewClusterKeepsEtcdsRevisionsAndContinuesAboveThem() throws IOException {
    Path made = importInto("made");

    try (EmbeddedEngine engine = EmbeddedEngine.start(EngineConfig.of(made))) {
      EtcdSnapshot source = EtcdSnapshot.open(snapshot, _ -> true);
      engine.waitReady(Duration.ofSeconds(30));
      Client client = engine.client().withDeadline(LONG);
      assertThat(client.query(RangeQuery.of(KeyRange.all())).count()).isEqualTo(KEYS);
      source.forEach(
          found -> {
            KeyValue kept = client.get(Bytes.of(found.getKey().toByteArray())).orElseThrow();
            assertThat(kept.value().toByteArray()).isEqualTo(found.getValue().toByteArray());
            assertThat(List.of(kept.createRevision(), kept.modRevision(), kept.version()))
                .containsExactly(
                    found.getCreateRevision(), found.getModRevision(), found.getVersion());
          });
      assertThat(client.leases().status(0x4711).orElseThrow().keys())
          .containsExactly(Bytes.of("leased/1"), Bytes.of("leased/2"));
      assertThat(client.put("new", "1")).isGreaterThan(1_000_000_000_000L + 430);
    }
  }

  @Test
  void aSnapshotCanComeFromStandardInput() {
    shell.input = content;

    assertThat(runImport(Path.of("-"))).as(shell.err).isZero();

    assertThat(count()).isEqualTo(KEYS);
  }

  @Test
  @Tag("medium")
  void aRunningClusterCannotSkipRevisions() {
    assertThat(runImport(snapshot, "--bump-revision=5")).isEqualTo(2);

    assertThat(shell.err).contains("--bump-revision needs --dir");
    assertThat(count()).isZero();
  }

  private Path importInto(String name, String... options) {
    Path made = tempDir.resolve(name);
    List<String> command = new ArrayList<>(List.of("import", snapshot.toString(), "--dir=" + made));
    command.addAll(List.of(options));
    assertThat(shell.run(command.toArray(String[]::new))).as(shell.err).isZero();
    return made;
  }

  @Test
  void thoseWhoWaitForALockKeepTheirOrder() throws IOException {
    List<String> waiters = List.of("lock/c", "lock/a", "lock/b");
    ManagedChannel channel =
        Grpc.newChannelBuilder(server.address(), InsecureChannelCredentials.create()).build();
    try (OutputStream out = Files.newOutputStream(snapshot)) {
      long lease =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
              .getID();
      // The first is the last to be changed.
      for (String key : List.of("lock/c", "lock/a", "lock/b", "lock/c")) {
        var _ =
            KVGrpc.newBlockingStub(channel)
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setLease(lease)
                        .build());
      }
      var parts =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      while (parts.hasNext()) {
        parts.next().getBlob().writeTo(out);
      }
      client().leases().revoke(lease);
    } finally {
      channel.shutdownNow();
    }

    assertThat(runImport(snapshot)).as(shell.err).isZero();

    assertThat(waiters.stream().map(key -> client().get(key).orElseThrow().createRevision()))
        .isSorted()
        .doesNotHaveDuplicates();
  }

  private String text(String key) {
    return client().get(key).orElseThrow().value().toString();
  }

  @Test
  void anExistingKeyIsReplacedOnlyIfWanted() {
    client().put("many/299", "mine");

    assertThat(runImport(snapshot, "--prefix", "many/")).as(shell.err).isOne();
    assertThat(shell.err)
        .contains("the cluster already has the key many/299", "of 270", "--replace");
    assertThat(text("many/299")).isEqualTo("mine");

    assertThat(runImport(snapshot, "--prefix", "many/", "--replace")).as(shell.err).isZero();
    assertThat(text("many/299")).isEqualTo("v299");
    assertThat(count()).isEqualTo(270);
  }

  @Test
  @Tag("slow")
  void anImportThatHitsALimitReportsItsProgressAndCanResume() {
    restartWithSmallValues();

    assertThat(runImport(snapshot)).as(shell.err).isOne();
    assertThat(count()).isPositive();
    assertThat(shell.err)
        .contains("stopped at the key ", "limits.max_value_size", "--replace")
        .contains(count() + " of " + KEYS + " keys were copied");

    server.close();
    startServer("1MiB");
    assertThat(runImport(snapshot, "--replace")).as(shell.err).isZero();
    assertThat(count()).isEqualTo(KEYS);
  }

  @Test
  void anImportThatCopiedNothingDoesNotAdviseToReplaceKeys() {
    restartWithSmallValues();

    assertThat(runImport(snapshot, "--prefix", "large")).as(shell.err).isOne();

    assertThat(count()).isZero();
    assertThat(shell.err).contains("no key was copied").doesNotContain("--replace");
  }

  @Test
  @Tag("slow")
  void aBatchWhoseResponseIsLostIsReportedAsUnknownAndTheImportCanResume() {
    AtomicInteger commits = new AtomicInteger();
    Client client =
        watched(
            Client.class,
            server.engine().newClient().withDeadline(LONG),
            (method, result) -> {
              if (method.equals("commit") && commits.incrementAndGet() == 2) {
                throw new OutcomeUnknownException("no answer came");
              }
              return result;
            });
    shell.connector = connectingTo(client);

    assertThat(runImport(snapshot)).isEqualTo(4);

    assertThat(shell.err).contains("no answer came; at least 128 of 275 keys", "--replace");
    assertThat(count()).isGreaterThan(128);
    shell.connector = new GrpcConnector();
    assertThat(runImport(snapshot, "--replace")).as(shell.err).isZero();
    assertThat(count()).isEqualTo(KEYS);
  }

  /// The client drops a connection that is silent for two seconds, whatever its timeout.
  @Test
  @Tag("slow")
  void aServerThatStallsDuringALeaseGrantDoesNotEndTheImport() throws IOException {
    try (TcpProxy proxy = TcpProxy.to(HostPort.parse(server.address()).port())) {
      AtomicInteger leaseCalls = new AtomicInteger();
      shell.connector =
          connectingTo(
              watched(
                  Client.class,
                  new GrpcConnector().connect(List.of(proxy.address()), LONG),
                  (method, result) -> {
                    // The first call looks the lease up, and the second grants it.
                    if (method.equals("leases") && leaseCalls.incrementAndGet() == 2) {
                      proxy.mode(new LinkMode.BlockBackward());
                    }
                    return result;
                  }));

      CompletableFuture<Integer> exit =
          CompletableFuture.supplyAsync(() -> runImport(snapshot, "--prefix", "leased/"));
      await().atMost(LONG).until(() -> client().leases().status(0x4711).isPresent());
      long connections = proxy.counters().accepted();
      await().atMost(LONG).until(() -> exit.isDone() || proxy.counters().accepted() > connections);
      proxy.mode(new LinkMode.Pass());

      assertThat(exit.join()).as(shell.err).isZero();
    }
    assertThat(client().leases().status(0x4711).orElseThrow().keys()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 60})
  void aLeaseIdThatAnotherClientTakesInTheMeantimeIsNotAdopted(int minutes) throws IOException {
    String line = "{\"key\":\"a\",\"value\":\"1\",\"ttl_ms\":600000,\"lease\":\"7\"}";
    Path export = Files.writeString(tempDir.resolve("keys.jsonl"), line);
    AtomicInteger leaseCalls = new AtomicInteger();
    shell.connector =
        connectingTo(
            watched(
                Client.class,
                server.engine().newClient().withDeadline(LONG),
                (method, result) -> {
                  // The first call looks the lease up, and the second grants it.
                  if (method.equals("leases") && leaseCalls.incrementAndGet() == 2) {
                    client().leases().grant(7, Duration.ofMinutes(minutes));
                  }
                  return result;
                }));

    assertThat(runImport(export)).as(shell.err).isZero();

    assertThat(text("a")).isEqualTo("1");
    assertThat(client().leases().status(7).orElseThrow().keys()).isEmpty();
    assertThat(shell.err).contains("warning: lease 7 is in use", "reset stored fencing tokens");
  }

  private static Connector connectingTo(Client client) {
    return watched(
        Connector.class,
        new Shell(),
        (_, result) ->
            switch (result) {
              case Client _ -> client;
              case Connector _ -> connectingTo(client);
              case null, default -> result;
            });
  }

  /// @param after gets the name and the result of each call, and gives what the caller gets
  private static <T> T watched(Class<T> type, T real, BiFunction<String, Object, Object> after) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          try {
            return after.apply(method.getName(), method.invoke(real, arguments));
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Test
  @Tag("slow")
  void anUnrelatedOrCorruptFileIsRejectedEntirely() throws IOException {
    content[50_000] ^= 1;
    Files.write(snapshot, content);
    assertThat(runImport(snapshot)).isEqualTo(74);
    assertThat(shell.err).contains(snapshot.toString(), "its checksum is wrong", "make-mirror");

    Files.writeString(snapshot, "\0".repeat(100));
    assertThat(runImport(snapshot)).isEqualTo(74);
    assertThat(shell.err).contains("does not start with the header of an etcd database");

    assertThat(runImport(tempDir.resolve("none"))).isNotZero();
    assertThat(shell.err).contains("does not exist");
    assertThat(count()).isZero();
  }

  @Test
  void corruptionNeverCausesALoopOrAReadOutsideTheFile() throws IOException {
    Random random = new Random(7);
    int rejected = 0;
    for (int i = 0; i < 300; i++) {
      // Without the checksum, which would find all of it.
      byte[] corrupt = java.util.Arrays.copyOf(content, content.length - 32);
      for (int j = 0; j < 20; j++) {
        int page = random.nextInt(2, corrupt.length / 4096);
        corrupt[page * 4096 + random.nextInt(64)] = (byte) random.nextInt();
      }
      Files.write(snapshot, corrupt);
      try {
        EtcdSnapshot read = EtcdSnapshot.open(snapshot, key -> true);
        read.forEach(key -> assertThat(key.getKey().size()).isLessThan(corrupt.length));
        assertThat(read.leases()).hasSizeLessThan(1000);
      } catch (BoltFile.CorruptFileException expected) {
        rejected++;
      }
    }
    assertThat(rejected).isPositive();
  }
}

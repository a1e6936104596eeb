package dengine.cli.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.TimeToLive;
import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.etcd.bolt.BoltWriter;
import dengine.etcd.bolt.BoltWriter.Bucket;
import dengine.etcd.call.LeaseIds;
import dengine.etcd.sort.ScratchSpace;
import dengine.fixtures.TestPorts;
import dengine.kv.access.InitialRules;
import dengine.proto.etcd.KeyValue;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Imports content that etcd allows and a default server would not write.
final class UnusualSnapshotsTest {

  private final String members = "1=" + TestPorts.address();
  private final Shell shell = new Shell();
  private final List<String> options = new ArrayList<>();
  private Bucket auth = bucket(List.of());
  private long leaseSeconds = 600;
  @TempDir Path directory;

  @Test
  void theStartCommandRaisesTheLimitsThatTheDataExceeds() throws IOException {
    String key = "k".repeat(5000);

    try (StandaloneEngine server = importAndStart(List.of(record(key, 2 << 20, 0)))) {
      assertThat(shell.err).contains("warning", "limits.max_key_size=5000B");
      Client client = server.engine().client();
      assertThat(client.put(Bytes.of(key), client.get(key).orElseThrow().value())).isPositive();
    }
  }

  @Test
  void theEmptyRecordOfABumpedRevisionCountsButIsNotAKey() throws IOException {
    try (StandaloneEngine server = importAndStart(List.of(record("a", 1, 0), new byte[0]))) {
      assertThat(shell.out).contains("\"keys\":1,").doesNotContain("limits.");
      assertThat(server.engine().client().put("b", "1")).isGreaterThan(1_000_000_002_000L);
    }
  }

  @Test
  void aNegativeLeaseIdIsReplacedByAFreeOne() throws IOException {
    long negative = Long.MIN_VALUE + 5;
    List<byte[]> records = List.of(record("a", 1, 5), record("b", 1, negative));

    try (StandaloneEngine server = importAndStart(records, 5, negative)) {
      assertThat(shell.err).contains("lease 8000000000000005", "becomes lease 6");
      Client client = server.engine().client();
      assertThat(client.leases().status(5).orElseThrow().keys()).containsExactly(Bytes.of("a"));
      assertThat(client.leases().status(6).orElseThrow().keys()).containsExactly(Bytes.of("b"));
    }
  }

  @Test
  void aLeaseOfCenturiesIsShortenedInANewClusterAndInARunningOne() throws IOException {
    leaseSeconds = 9_000_000_000L;

    try (StandaloneEngine server = importAndStart(List.of(record("a", 1, -7)), -7)) {
      Client client = server.engine().client();
      long id = LeaseIds.stored(-7);
      assertThat(shell.err).doesNotContain("lease");
      assertThat(client.leases().status(id).orElseThrow().timeToLive())
          .isEqualTo(TimeToLive.LONGEST);
      client.leases().revoke(id);

      shell.connector = new GrpcConnector();
      String file = directory.resolve("etcd.db").toString();
      assertThat(shell.run("import", file, "-e", members.substring(2))).as(shell.err).isZero();
      assertThat(client.leases().status(id).orElseThrow().keys()).containsExactly(Bytes.of("a"));
    }
  }

  @Test
  void aProtectedEtcdBecomesAProtectedCluster() throws IOException {
    enableAuthentication();
    options.addAll(List.of("--root-password-file", passwordFile("correct horse")));

    try (StandaloneEngine _ = importAndStart(List.of(record("a", 1, 0)))) {
      shell.connector = new GrpcConnector();
      shell.environment.put("DENGINE_ENDPOINTS", members.substring(2));
      assertThat(shell.run("get", "a", "-t1m")).isEqualTo(3);
      shell.environment.putAll(Map.of("DENGINE_USER", "root", "DENGINE_PASSWORD", "correct horse"));
      assertThat(shell.run("get", "a", "-t1m")).as(shell.err).isZero();
      String file = directory.resolve("etcd.db").toString();
      assertThat(shell.run("import", file, "--replace", "-t1m")).as(shell.err).isZero();
    }
  }

  @Test
  void aProtectedEtcdIsImportedWithoutAuthenticationOnlyOnRequest() throws IOException {
    enableAuthentication();
    options.add("--no-auth");
    String file = directory.resolve("etcd.db").toString();
    Path other = directory.resolve("other");

    try (StandaloneEngine server = importAndStart(List.of(record("a", 1, 0)))) {
      assertThat(shell.run("import", file, "--dir", other + "", "--members", members)).isEqualTo(2);
      assertThat(shell.err).contains("--root-password-file", "--no-auth");
      assertThat(other).doesNotExist();

      server.engine().client().delete("a");
      shell.connector = new GrpcConnector();
      shell.environment.put("DENGINE_ENDPOINTS", members.substring(2));
      assertThat(shell.run("import", file, "-t1m")).isEqualTo(3);
      assertThat(shell.err).contains("dengine auth enable", "--no-auth");
      assertThat(server.engine().client().get("a")).isEmpty();
      assertThat(shell.run("import", file, "--no-auth", "-t1m")).as(shell.err).isZero();
    }
  }

  @Test
  void membersWithTheSamePasswordGetTheSameRules() {
    assertThat(InitialRules.withRoot("correct horse".toCharArray(), 7, 9))
        .isEqualTo(InitialRules.withRoot("correct horse".toCharArray(), 7, 9))
        .isNotEqualTo(InitialRules.withRoot("another horse".toCharArray(), 7, 9));
  }

  private void enableAuthentication() {
    byte[] name = "authEnabled".getBytes(StandardCharsets.UTF_8);
    auth = Bucket.of(List.of(Map.entry(name, new byte[] {1})));
  }

  private String passwordFile(String password) throws IOException {
    return Files.writeString(directory.resolve("password"), password).toString();
  }

  /// Starts the server with the settings of the printed command.
  private StandaloneEngine importAndStart(List<byte[]> records, long... leases) throws IOException {
    Path file = directory.resolve("etcd.db");
    Bucket leaseBucket = bucket(LongStream.of(leases).mapToObj(this::lease).toList());
    try (OutputStream out = Files.newOutputStream(file)) {
      new BoltWriter(
              Map.of("key", bucket(records), "lease", leaseBucket, "auth", auth),
              new ScratchSpace(Path.of(""), Long.MAX_VALUE, 0, _ -> 0))
          .writeTo(out);
    }
    String made = directory.resolve("made").toString();
    options.addAll(
        0, List.of("import", file.toString(), "--dir", made, "--members", members, "-o", "json"));
    assertThat(shell.run(options.toArray(String[]::new))).as(shell.err).isZero();
    var config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", made)
            .set("cluster.listen_address", members.substring(2))
            .set("cluster.initial_cluster", members);
    Pattern.compile("--set ([\\w.]+)=(\\w+)")
        .matcher(shell.out)
        .results()
        .forEach(setting -> config.set(setting.group(1), setting.group(2)));
    StandaloneEngine server = StandaloneEngine.start(config.build());
    server.engine().waitReady(Duration.ofSeconds(30));
    return server;
  }

  /// Stores the values under the revisions 1000, 2000 and so on.
  private static Bucket bucket(List<byte[]> values) {
    List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
    for (int i = 0; i < values.size(); i++) {
      byte[] revision = ByteBuffer.allocate(17).putLong(1000L * (i + 1)).put((byte) '_').array();
      entries.add(Map.entry(revision, values.get(i)));
    }
    return Bucket.of(entries);
  }

  private static byte[] record(String key, int valueBytes, long lease) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .setCreateRevision(2)
        .setModRevision(2)
        .setVersion(1)
        .setLease(lease)
        .build()
        .toByteArray();
  }

  private byte[] lease(long id) {
    return UnknownFieldSet.newBuilder()
        .addField(1, UnknownFieldSet.Field.newBuilder().addVarint(id).build())
        .addField(2, UnknownFieldSet.Field.newBuilder().addVarint(leaseSeconds).build())
        .build()
        .toByteArray();
  }
}

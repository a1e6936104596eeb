package dengine.etcd.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.WriteNumber;
import dengine.embedded.EmbeddedClient;
import dengine.embedded.EmbeddedEngine;
import dengine.etcd.EtcdServer;
import dengine.etcd.bolt.BoltFile;
import dengine.proto.etcd.KeyValue;
import dengine.proto.etcd.MaintenanceGrpc;
import dengine.proto.etcd.SnapshotRequest;
import dengine.proto.etcd.SnapshotResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `etcdctl snapshot save` gets a file that etcd can be restored from.
final class SnapshotTest {

  private static final int KEYS = 500;

  @TempDir Path directory;

  @Test
  void theFileHasAllKeysInTheOrderOfTheirChanges()
      throws IOException, NoSuchAlgorithmException, InterruptedException {
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory.resolve("data"));
        EtcdServer server = EtcdServer.start(engine, "127.0.0.1:0")) {
      engine.waitReady(Duration.ofSeconds(30));
      EmbeddedClient client = engine.client();
      for (int i = 0; i < KEYS; i++) {
        client.put("k" + i, "v".repeat(i));
      }
      client.put("k7", "newest");
      var unused =
          client.commit(Transaction.of(Operation.put("t1", "1"), Operation.put("t2", "2")));
      long lease = client.leases().grant(Duration.ofMinutes(5)).id();
      client.put("leased", "x", TimeToLive.of(lease));
      client.put("timed", "x", Duration.ofMinutes(1));
      long session = client.leases().grant(Duration.ofMinutes(5)).id();
      long last =
          client.async().numbered(new WriteNumber(session, 1, 0)).delete(Bytes.of("k8")).join();

      Path file = directory.resolve("etcd.db");
      download(server.address(), file);

      List<KeyValue> found = new ArrayList<>();
      List<Long> revisions = new ArrayList<>();
      int[] leases = {0};
      BoltFile store = BoltFile.open(file);
      store.forEach(
          "key",
          (revision, value) -> {
            revisions.add(revision.getLong(0));
            found.add(parse(ByteString.copyFrom(value).toByteArray()));
          });
      store.forEach("lease", (id, encoded) -> leases[0]++);
      assertThat(compactions(store)).hasSize(2).allMatch(revision -> revision >= last);
      assertThat(found).hasSize(KEYS - 1 + 4);
      assertThat(revisions)
          .isSorted()
          .isEqualTo(found.stream().map(KeyValue::getModRevision).toList());
      assertThat(found.subList(KEYS - 2, found.size()))
          .extracting(key -> key.getKey().toStringUtf8())
          .containsExactly("k7", "t1", "t2", "leased", "timed");
      KeyValue seven = found.get(KEYS - 2);
      assertThat(seven.getValue().toStringUtf8()).isEqualTo("newest");
      assertThat(seven.getVersion()).isEqualTo(2);
      assertThat(found.get(found.size() - 2).getLease()).isEqualTo(lease);
      assertThat(found.getLast().getLease()).isNotZero();
      assertThat(leases[0]).isEqualTo(2);
    }
  }

  private static List<Long> compactions(BoltFile store) {
    List<Long> compacted = new ArrayList<>();
    store.forEach(
        "meta",
        (name, value) -> {
          if (ByteString.copyFrom(name).toStringUtf8().endsWith("CompactRev")) {
            compacted.add(value.getLong());
          }
        });
    return compacted;
  }

  private static KeyValue parse(byte[] value) {
    try {
      return KeyValue.parseFrom(value);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void download(String address, Path file)
      throws IOException, NoSuchAlgorithmException {
    ManagedChannel channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
    try {
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      SnapshotResponse last = chunks.next();
      while (chunks.hasNext()) {
        content.write(last.getBlob().toByteArray());
        SnapshotResponse next = chunks.next();
        assertThat(last.getRemainingBytes() == 0).isEqualTo(!chunks.hasNext());
        last = next;
      }
      assertThat(last.getBlob().toByteArray())
          .isEqualTo(MessageDigest.getInstance("SHA-256").digest(content.toByteArray()));
      Files.write(file, content.toByteArray());
    } finally {
      channel.shutdownNow();
    }
  }
}

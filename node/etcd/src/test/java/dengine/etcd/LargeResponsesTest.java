package dengine.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyRange;
import dengine.api.LeaseStatus;
import dengine.api.RangeQuery;
import dengine.api.ReadPolicy;
import dengine.api.Scan;
import dengine.api.TimeToLive;
import dengine.embedded.EmbeddedEngine;
import dengine.kv.access.Caller;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseTimeToLiveRequest;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.RangeResponse;
import dengine.proto.etcd.RangeStreamResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Small requests with large responses: 2000 keys of one lease, 20 MB together.
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LargeResponsesTest {

  private static final int KEYS = 2000;
  private static final Bytes VALUE = Bytes.of(new byte[10_000]);
  private static final String ALL_AS_JSON = "{\"key\":\"aw==\",\"range_end\":\"bA==\"}";
  private static final RangeRequest ALL =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setRangeEnd(ByteString.copyFromUtf8("l"))
          .build();

  private EmbeddedEngine engine;
  private EtcdServer server;
  private ManagedChannel channel;
  private long lease;

  @BeforeAll
  void start(@TempDir Path directory) {
    engine = EmbeddedEngine.start(directory);
    server = EtcdServer.start(engine, "127.0.0.1:0");
    channel = NettyChannelBuilder.forTarget(server.address()).usePlaintext().build();
    var unused = engine.waitReady(Duration.ofSeconds(30));
    Client client = engine.client().withDeadline(Duration.ofSeconds(30));
    lease = client.leases().grant(Duration.ofHours(1)).id();
    IntStream.range(0, KEYS)
        .mapToObj(i -> client.async().put(Bytes.of(key(i)), VALUE, TimeToLive.of(lease)))
        .toList()
        .forEach(CompletableFuture::join);
  }

  @AfterAll
  void stop() {
    channel.shutdownNow();
    server.close();
    engine.close();
  }

  private static String key(int number) {
    return "k%04d".formatted(number);
  }

  @Test
  void aStreamHasAllOfOneRevisionInMessagesThatAnyClientTakes() {
    Iterator<RangeStreamResponse> stream = KVGrpc.newBlockingStub(channel).rangeStream(ALL);
    List<RangeResponse> pages = new ArrayList<>(List.of(stream.next().getRangeResponse()));

    long later = engine.client().put("k9999", "too late");
    stream.forEachRemaining(page -> pages.add(page.getRangeResponse()));
    engine.client().delete("k9999");

    assertThat(pages.stream().flatMap(page -> page.getKvsList().stream()))
        .map(record -> record.getKey().toStringUtf8())
        .isEqualTo(IntStream.range(0, KEYS).mapToObj(LargeResponsesTest::key).toList());
    assertThat(pages.getLast().getCount()).isEqualTo(KEYS);
    assertThat(pages.getLast().getMore()).isFalse();
    assertThat(pages.getLast().getHeader().getRevision()).isBetween(1L, later - 1);
    assertThat(pages.getFirst().hasHeader()).isFalse();
  }

  @Test
  void aStreamEndsAtItsLimit() {
    List<RangeResponse> pages = new ArrayList<>();

    KVGrpc.newBlockingStub(channel)
        .rangeStream(ALL.toBuilder().setLimit(250).build())
        .forEachRemaining(page -> pages.add(page.getRangeResponse()));

    assertThat(pages.stream().mapToInt(RangeResponse::getKvsCount).sum()).isEqualTo(250);
    assertThat(pages.getLast().getCount()).isEqualTo(KEYS);
    assertThat(pages.getLast().getMore()).isTrue();
  }

  @Test
  void aLeaseWithManyKeysListsThemWhenAskedTo() {
    var leases = LeaseGrpc.newBlockingStub(channel);
    LeaseTimeToLiveRequest.Builder look = LeaseTimeToLiveRequest.newBuilder().setID(lease);

    assertThat(leases.leaseTimeToLive(look.build()).getTTL()).isPositive();
    assertThat(leases.leaseTimeToLive(look.setKeys(true).build()).getKeysCount()).isEqualTo(KEYS);
  }

  @Test
  void theListOfLeasesHasThePresentTimeThoughNothingIsWritten() {
    Duration first = engine.client().leases().list().getFirst().remaining();

    await()
        .untilAsserted(
            () ->
                assertThat(engine.client().leases().list())
                    .map(LeaseStatus::remaining)
                    .allMatch(left -> left.compareTo(first) < 0));
  }

  /// That thread may be the one that sends the heartbeats.
  @Test
  void localReadsOfOthersLeaveTheThreadThatAskedForThem() {
    var remote = engine.client().as(Caller.NOBODY).async();
    for (ReadPolicy policy : List.of(ReadPolicy.EVENTUAL, ReadPolicy.LEASE)) {
      RangeQuery count = RangeQuery.of(KeyRange.all()).countOnly().policy(policy);
      Scan scan = Scan.prefix("k").policy(policy);

      // One may be done before it is returned; all of them only if this thread did the work.
      assertThat(IntStream.range(0, 20).mapToObj(unused -> remote.query(count).isDone()))
          .contains(false);
      assertThat(IntStream.range(0, 20).mapToObj(unused -> remote.scan(scan).isDone()))
          .contains(false);
    }
  }

  @Test
  @Tag("slow")
  void unreadJsonCountsUntilItsClientHasGone() throws IOException {
    List<Socket> silent = new ArrayList<>();
    try {
      String status = "";
      // The share is 51 MiB of the tests' heap.
      while (!status.endsWith("429") && silent.size() < 6) {
        silent.add(askForAll());
        status = status(silent.getLast());
      }
      assertThat(status).endsWith("429");
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }

    await()
        .untilAsserted(
            () -> {
              try (Socket next = askForAll()) {
                assertThat(status(next)).endsWith("200");
              }
            });
  }

  @Test
  void aStreamForHttp10HasNoChunks() throws IOException {
    try (Socket socket = post("/v3/lease/keepalive HTTP/1.0", "{\"ID\":" + lease + "}")) {
      String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

      assertThat(response)
          .doesNotContain("chunked")
          .contains("\r\n\r\n{\"result\":")
          .endsWith("}\n");
    }
  }

  private Socket askForAll() throws IOException {
    return post("/v3/kv/range HTTP/1.1", ALL_AS_JSON);
  }

  private Socket post(String target, String body) throws IOException {
    URI address = URI.create("http://" + server.address());
    Socket socket = new Socket(address.getHost(), address.getPort());
    String request = "POST " + target + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private static String status(Socket socket) throws IOException {
    return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
  }
}

package dengine.client;

import static dengine.client.ScriptedCluster.clientOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.api.OutcomeUnknownException;
import dengine.proto.error.ErrorCode;
import dengine.proto.error.ErrorMetadata;
import dengine.proto.v1.LeaseResult;
import dengine.proto.v1.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Requests that are rejected permanently: by the server, or before they are sent because they are
/// too large.
@Timeout(60)
final class RejectedRequestsTest {

  private ScriptedCluster cluster;
  private GrpcClient client;

  @BeforeEach
  void connect() throws Exception {
    cluster = new ScriptedCluster(3);
    client = cluster.connect();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void badInputIsNotRetried() {
    cluster.node(1).behaviour =
        command -> ScriptedServer.rejection(ErrorCode.INVALID_REQUEST, ErrorMetadata.newBuilder());

    assertThatThrownBy(() -> client.put("k", "v")).isInstanceOf(InvalidRequestException.class);
    assertThat(cluster.node(1).received).hasSize(1);
    assertThatThrownBy(() -> client.put(Bytes.of("k"), Bytes.wrap(new byte[2 << 20])))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("request bytes = ")
        .hasMessageContaining("1 to 1048576 (more with limits.max_request_size)");
  }

  @Test
  void aValueThatFitsIntoNoRequestGetsTheServersErrorMessage() {
    Bytes key = Bytes.of("k");
    Bytes small = Bytes.of("v");
    Bytes large = Bytes.wrap(new byte[2 << 20]);
    String permitted =
        " = 2097152, permitted: 0 to 1000"
            + " (limits.max_request_size, and limits.max_value_size if it is set)";
    cluster.maxValueBytes = 1000;
    try (GrpcClient limited = cluster.connect()) {
      assertThatThrownBy(() -> limited.put(key, large))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessage("value bytes" + permitted);
      assertThatThrownBy(() -> limited.compareAndSwap(key, Optional.of(small), large))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessage("value bytes" + permitted);
      for (Bytes value : List.of(small, large)) {
        assertThatThrownBy(() -> limited.compareAndSwap(key, Optional.of(large), value))
            .isInstanceOf(InvalidRequestException.class)
            .hasMessage("expected bytes" + permitted);
      }
    }
    assertThat(cluster.node(1).received).isEmpty();
  }

  @Test
  void theServerChecksValuesThatFitIntoARequest() {
    cluster.maxValueBytes = 1000;
    cluster.node(1).behaviour =
        command -> ScriptedServer.rejection(ErrorCode.INVALID_REQUEST, ErrorMetadata.newBuilder());
    try (GrpcClient limited = cluster.connect()) {
      assertThatThrownBy(() -> limited.put(Bytes.of("k"), Bytes.wrap(new byte[1001])))
          .isInstanceOf(InvalidRequestException.class);
    }
    assertThat(cluster.node(1).received).hasSize(1);
  }

  @Test
  void aWriteThatMayHaveHappenedIsNeverReportedAsRejected() throws Exception {
    try (ScriptedCluster single = new ScriptedCluster(1);
        GrpcClient patient = single.connect()) {
      ScriptedServer node = single.node(1);
      node.behaviour = command -> command.hasLease() ? lease() : node.serve(command);
      while (node.received.stream().allMatch(command -> command.getNumber() == 0)) {
        patient.put("k", "v");
      }
      CountDownLatch arrived = stopResponding(node);
      CompletableFuture<Long> write = patient.async().put("k", "v".repeat(2000));
      arrived.await();

      node.kill();
      single.maxRequestBytes = 1000;
      node.start();

      assertThatThrownBy(write::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }
  }

  @Test
  void renewalIsRetriedWhenItsServerDies() throws Exception {
    try (GrpcClient patient = cluster.connect()) {
      CountDownLatch arrived = stopResponding(cluster.node(1));
      var renewal = patient.async().lease(new LeaseRequest.Renew(List.of(7L)));
      arrived.await();

      cluster.node(2).behaviour = command -> lease();
      cluster.leader = 2;
      cluster.node(1).kill();

      assertThat(renewal.join()).hasSize(1);
    }
  }

  private static CountDownLatch stopResponding(ScriptedServer node) {
    CountDownLatch arrived = new CountDownLatch(1);
    node.behaviour =
        command -> {
          arrived.countDown();
          return Reply.newBuilder();
        };
    return arrived;
  }

  @Test
  void theFirstWriteHasANumberAlthoughTheSessionMetAChangeOfTheLeader() throws Exception {
    try (ScriptedCluster one = new ScriptedCluster(1);
        GrpcClient narrow = clientOf(one.endpoints()).maxInFlight(1, 1 << 20).connect()) {
      ScriptedServer node = one.node(1);
      AtomicInteger asked = new AtomicInteger();
      Reply.Builder later =
          ScriptedServer.rejection(ErrorCode.CLUSTER_UNAVAILABLE, ErrorMetadata.newBuilder());
      node.behaviour =
          command ->
              !command.hasLease()
                  ? node.serve(command)
                  : asked.incrementAndGet() < 3 ? later : lease();

      narrow.put("k", "v");

      assertThat(node.received).anyMatch(command -> command.hasPut() && command.getNumber() == 1);
    }
  }

  private static Reply.Builder lease() {
    return Reply.newBuilder()
        .setLease(LeaseResult.newBuilder().addLeases(LeaseResult.Lease.newBuilder().setId(7)));
  }
}

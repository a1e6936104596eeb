package dengine.client;

import static dengine.client.ScriptedCluster.clientOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.ClusterVersionException;
import dengine.api.InvalidRequestException;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.OutcomeUnknownException;
import dengine.api.ResultUnavailableException;
import dengine.proto.error.ErrorCode;
import dengine.proto.v1.Command;
import dengine.proto.v1.Failure;
import dengine.proto.v1.LeaseRequest;
import dengine.proto.v1.LeaseResult;
import dengine.proto.v1.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A client of servers that support leases: its session, and what it retries.
@Timeout(60)
final class SessionRetryTest {

  private static final int WINDOW = 4000;
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Set<Long> leases = ConcurrentHashMap.newKeySet();

  /// The number of upcoming lease requests that take effect but report an unknown outcome.
  private final AtomicInteger unknown = new AtomicInteger();

  /// The commands that the first node never responds to.
  private volatile Predicate<Command> ignored = command -> false;

  private ScriptedCluster cluster;
  private GrpcClient client;

  @BeforeEach
  void connect() throws Exception {
    cluster = new ScriptedCluster(2);
    cluster.nodes.values().forEach(node -> node.behaviour = command -> respond(node, command));
    client = GrpcClient.builder(cluster.endpoints()).deadline(MINUTE).connect();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  private Reply.Builder respond(ScriptedServer node, Command command) {
    if (node.id == 1 && ignored.test(command)) {
      return Reply.newBuilder();
    }
    if (!command.hasLease() || cluster.leader != node.id) {
      return node.serve(command);
    }
    Reply.Builder reply = apply(command.getLease());
    return unknown.getAndUpdate(left -> Math.max(0, left - 1)) > 0
        ? Reply.newBuilder().setFailure(Failure.newBuilder().setMessage("leadership lost"))
        : reply;
  }

  private Reply.Builder apply(LeaseRequest request) {
    if (request.hasRevoke()) {
      return leases.remove(request.getRevoke())
          ? Reply.newBuilder().setLease(LeaseResult.getDefaultInstance())
          : rejection(Failure.newBuilder().setCode(ErrorCode.KEY_NOT_EXIST).setLeaseMissing(true));
    }
    long id = request.getGrant().getId();
    Failure.Builder invalid = Failure.newBuilder().setCode(ErrorCode.INVALID_REQUEST);
    if (request.getGrant().getTtlMs() > Duration.ofDays(1).toMillis()) {
      return rejection(invalid.setMessage("too long"));
    }
    return leases.add(id)
        ? Reply.newBuilder()
            .setLease(LeaseResult.newBuilder().addLeases(LeaseResult.Lease.newBuilder().setId(id)))
        : rejection(invalid.setMessage("there is a lease " + Long.toHexString(id) + " already"));
  }

  private static Reply.Builder rejection(Failure.Builder why) {
    return Reply.newBuilder().setFailure(why.setOutcome(Failure.Outcome.OUTCOME_REJECTED));
  }

  /// Starts a write that gets no response, followed by the given number of writes.
  private List<CompletableFuture<Long>> writeBehindASlowOne(int number) {
    ignored = command -> command.getNumber() == 1;
    List<CompletableFuture<Long>> writes = new ArrayList<>();
    for (int i = 0; i <= number; i++) {
      writes.add(client.async().put("k", "v"));
    }
    await().until(() -> writes.stream().filter(CompletableFuture::isDone).count() >= WINDOW - 1);
    return writes;
  }

  @Test
  void aRejectionForTheClusterVersionHasItsOwnType() {
    Failure tooOld =
        Failure.newBuilder()
            .setOutcome(Failure.Outcome.OUTCOME_REJECTED)
            .setCode(ErrorCode.CLUSTER_UNAVAILABLE)
            .setClusterVersionTooOld(true)
            .build();
    client.put("opens", "the session");
    Reply reply = Reply.newBuilder().setFailure(tooOld).build();
    cluster.nodes.values().forEach(node -> node.behaviour = unused -> reply.toBuilder());

    // The deadline may also pass while an attempt is in flight.
    await()
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> client.withDeadline(Duration.ofMillis(500)).put("k", "v"))
                    .isInstanceOf(ClusterVersionException.class));
  }

  @Test
  void aWriteThatWasAppliedWithoutAResultSaysSoAfterItsRetries() {
    client.put("opens", "the session");
    Failure.Builder applied = Failure.newBuilder().setResultUnavailable(true).setMessage("gone");
    Reply reply = Reply.newBuilder().setFailure(applied).build();
    cluster.nodes.values().forEach(node -> node.behaviour = unused -> reply.toBuilder());

    assertThatThrownBy(() -> client.withDeadline(Duration.ofSeconds(2)).put("k", "v"))
        .isInstanceOf(ResultUnavailableException.class)
        .hasMessage("gone");
  }

  @Test
  void writesFarAheadOfTheOldestOneWaitForTheirNumbers() throws Exception {
    List<CompletableFuture<Long>> writes = writeBehindASlowOne(WINDOW + 500);

    cluster.leader = 2;
    cluster.node(1).kill();

    writes.forEach(CompletableFuture::join);
    for (ScriptedServer node : cluster.nodes.values()) {
      assertThat(node.received.stream().map(put -> put.getNumber() - put.getAnswered()).distinct())
          .allMatch(ahead -> ahead >= 1 && ahead <= WINDOW);
    }
  }

  @Test
  void aWriteThatWaitsForItsNumberInVainIsCertainlyRejected() {
    writeBehindASlowOne(WINDOW - 1);

    assertThatThrownBy(() -> client.withDeadline(Duration.ofMillis(50)).delete("k"))
        .isInstanceOf(ClusterUnavailableException.class)
        .hasMessageContaining("not sent");
    CompletableFuture<Long> waiting = client.async().delete("k");
    assertThat(client.get("k")).as("reads do not wait").isPresent();
    client.close();

    assertThatThrownBy(waiting::join).hasCauseInstanceOf(ClosedException.class);
    assertThat(cluster.node(1).received).noneMatch(Command::hasDelete);
  }

  @Test
  void grantWhoseResponseWasLostCreatesOneLease() {
    unknown.set(1);

    LeaseStatus lease = client.leases().grant(MINUTE);

    assertThat(leases).containsExactly(lease.id());
    assertThat(lease.timeToLive()).isEqualTo(MINUTE);
  }

  @Test
  void unrelatedRejectionOfARetriedGrantIsNotASuccess() {
    unknown.set(1);

    assertThatThrownBy(() -> client.leases().grant(Duration.ofDays(2)))
        .isInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void aLeaseWithTheCallersNumberMayBeThatOfAnother() {
    leases.add(7L);
    assertThatThrownBy(() -> client.leases().grant(7, MINUTE))
        .isInstanceOf(InvalidRequestException.class);

    unknown.set(1);

    assertThatThrownBy(() -> client.leases().grant(7, MINUTE))
        .isInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void revocationWhoseResponseWasLostSucceeds() {
    leases.add(7L);
    unknown.set(1);

    client.leases().revoke(7);

    assertThat(leases).isEmpty();
    assertThatThrownBy(() -> client.leases().revoke(7)).isInstanceOf(NotFoundException.class);
  }

  @Test
  void aClientWithoutNumbersSendsAGrantOnce() {
    unknown.set(1);

    try (GrpcClient once = clientOf(cluster.endpoints()).withoutDeduplication().connect()) {
      assertThatThrownBy(() -> once.leases().grant(MINUTE))
          .isInstanceOf(OutcomeUnknownException.class);
    }
  }

  @Test
  void closingEndsTheSession() {
    closeASessionUntil(leases::isEmpty);
  }

  @Test
  void closingDoesNotDependOnAResponse() {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    ignored =
        command -> {
          if (command.getLease().hasRevoke()) {
            asked.complete(null);
          }
          return command.getLease().hasRevoke();
        };

    closeASessionUntil(asked::isDone);

    assertThat(leases).hasSize(1);
  }

  /// Makes a second attempt if needed, because `close` waits only briefly for the revocation.
  private void closeASessionUntil(BooleanSupplier revoked) {
    openAndCloseASession();
    if (!revoked.getAsBoolean()) {
      openAndCloseASession();
    }
    await().until(revoked::getAsBoolean);
  }

  private void openAndCloseASession() {
    leases.clear();
    try (GrpcClient closing = cluster.connect()) {
      closing.put("k", "v");
      assertThat(leases).hasSize(1);
    }
  }

  @Test
  void closingKeepsTheSessionWhileAWriteIsInFlight() {
    ignored = Command::hasPut;
    CompletableFuture<Long> write = client.async().put("k", "v");
    await().until(() -> !cluster.node(1).received.isEmpty());

    client.close();

    assertThat(write).isCompletedExceptionally();
    assertThat(leases).hasSize(1);
  }
}

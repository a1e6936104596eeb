package dengine.etcd.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.RateLimitedException;
import dengine.kv.access.Caller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class LeaseRenewalsTest {

  private final BlockingQueue<CompletableFuture<List<LeaseStatus>>> attempts =
      new LinkedBlockingQueue<>();
  private final AtomicLong now = new AtomicLong();
  private final LeaseRenewals renewals =
      new LeaseRenewals(
          (caller, request) -> {
            CompletableFuture<List<LeaseStatus>> attempt = new CompletableFuture<>();
            attempts.add(attempt);
            return attempt;
          },
          now::get);

  @Test
  void immediateResponsesUnderSteadyTrafficDoNotOverflowTheStack() throws Exception {
    CountDownLatch rounds = new CountDownLatch(20_000);
    AtomicReference<LeaseRenewals> self = new AtomicReference<>();
    self.set(
        new LeaseRenewals(
            (caller, request) -> {
              rounds.countDown();
              if (rounds.getCount() > 0) {
                var unused = self.get().renew(Caller.NOBODY, 1);
              }
              return CompletableFuture.completedFuture(
                  List.of(new LeaseStatus(1, Duration.ZERO, Duration.ZERO, List.of())));
            }));

    var unused = self.get().renew(Caller.NOBODY, 1);

    assertThat(rounds.await(25, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void onlySlowBatchesOverlap() throws Exception {
    var renewed = List.of(new LeaseStatus(1, Duration.ZERO, Duration.ZERO, List.of()));
    List<CompletableFuture<Long>> all = new ArrayList<>();
    all.add(renewals.renew(Caller.NOBODY, 1));
    for (int i = 0; i < 4; i++) {
      all.add(renewals.renew(Caller.NOBODY, 1));
      var attempt = attempts.take();
      assertThat(attempts).isEmpty();
      now.addAndGet(40_000_000);
      attempt.complete(renewed);
    }
    var open = attempts.take();

    now.addAndGet(1_000_000);
    all.add(renewals.renew(Caller.NOBODY, 1));

    attempts.remove().complete(renewed);
    assertThat(all.getLast()).isDone();
    open.complete(renewed);
    assertThat(all).allMatch(CompletableFuture::isDone);
  }

  @Test
  void aRenewalIsSentAgainUntilItsDeadline() throws Exception {
    CompletableFuture<Long> renewal = renewals.renew(Caller.NOBODY, 1);
    attempts.take().completeExceptionally(new OutcomeUnknownException("first"));
    var second = attempts.take();

    now.set(Duration.ofSeconds(7).toNanos());
    second.completeExceptionally(new OutcomeUnknownException("second"));

    assertThatThrownBy(renewal::get).hasCauseInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void aSlowAttemptCountsAfterTheNextHasBegun() throws Exception {
    CompletableFuture<Long> renewal = renewals.renew(Caller.NOBODY, 1);
    var slow = attempts.take();
    var unused = attempts.take();

    Duration minute = Duration.ofMinutes(1);
    slow.complete(List.of(new LeaseStatus(1, minute, minute, List.of())));

    assertThat(renewal.get()).isEqualTo(60);
  }

  @Test
  void aForbiddenLeaseFailsNoOtherRenewalOfItsBatch() throws Exception {
    Caller ada = new Caller("ada", 1);
    Caller bob = new Caller("bob", 2);
    Duration minute = Duration.ofMinutes(1);
    CompletableFuture<Void> responding = new CompletableFuture<>();
    LeaseRenewals shared =
        new LeaseRenewals(
            (caller, request) ->
                responding.thenApply(
                    unused -> {
                      List<Long> ids = ((LeaseRequest.Renew) request).ids();
                      if (caller.equals(bob) && ids.contains(7L)) {
                        throw new PermissionDeniedException("lease 7");
                      }
                      return ids.stream()
                          .map(id -> new LeaseStatus(id, minute, minute, List.of()))
                          .toList();
                    }));
    var permitted =
        List.of(
            shared.renew(ada, 1), shared.renew(ada, 7), shared.renew(bob, 8), shared.renew(bob, 9));
    var forbidden = shared.renew(bob, 7);

    responding.complete(null);

    assertThatThrownBy(forbidden::get).hasCauseInstanceOf(PermissionDeniedException.class);
    for (var renewal : permitted) {
      assertThat(renewal.get()).isEqualTo(60);
    }
  }

  @Test
  void aRenewalOutlastsAnOverload() throws Exception {
    CompletableFuture<Long> renewal = renewals.renew(Caller.NOBODY, 1);

    attempts.take().completeExceptionally(new RateLimitedException("full", Duration.ZERO));

    assertThat(renewal).isNotDone();
    Duration minute = Duration.ofMinutes(1);
    attempts.take().complete(List.of(new LeaseStatus(1, minute, minute, List.of())));
    assertThat(renewal.get()).isEqualTo(60);
  }
}

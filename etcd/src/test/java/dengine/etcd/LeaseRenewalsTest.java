package dengine.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.OutcomeUnknownException;
import dengine.api.RateLimitedException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class LeaseRenewalsTest {

  private final BlockingQueue<CompletableFuture<List<LeaseStatus>>> attempts =
      new LinkedBlockingQueue<>();
  private final BlockingQueue<LeaseRequest> requests = new LinkedBlockingQueue<>();
  private final BlockingQueue<Due> timers = new LinkedBlockingQueue<>();
  private final AtomicLong now = new AtomicLong();
  private final LeaseRenewals renewals =
      new LeaseRenewals(
          request -> {
            requests.add(request);
            CompletableFuture<List<LeaseStatus>> attempt = new CompletableFuture<>();
            attempts.add(attempt);
            return attempt;
          },
          now::get,
          (nanos, task) -> timers.add(new Due(nanos, task)));

  private record Due(long nanos, Runnable task) {}

  @Test
  void aRenewalIsSentAgainUntilItsDeadline() throws Exception {
    CompletableFuture<Long> renewal = renewals.renew(1);
    attempts.take().completeExceptionally(new OutcomeUnknownException("first"));
    timers.take().task.run();
    var second = attempts.take();

    now.set(Duration.ofSeconds(7).toNanos());
    second.completeExceptionally(new OutcomeUnknownException("second"));

    assertThatThrownBy(renewal::get).hasCauseInstanceOf(OutcomeUnknownException.class);
  }

  @Test
  void aSlowAttemptCountsAfterTheNextHasBegun() throws Exception {
    CompletableFuture<Long> renewal = renewals.renew(1);
    var slow = attempts.take();
    timers.take().task.run();
    var _ = attempts.take();

    Duration minute = Duration.ofMinutes(1);
    slow.complete(List.of(new LeaseStatus(1, minute, minute, List.of())));

    assertThat(renewal.get()).isEqualTo(60);
  }

  @Test
  void anOverloadedNodeIsNotAskedAgain() throws Exception {
    CompletableFuture<Long> renewal = renewals.renew(1);

    attempts.take().completeExceptionally(new RateLimitedException("full", Duration.ZERO));

    assertThat(renewal).isCompletedExceptionally();
  }

  @Test
  void afterManyRenewalsTheNextAreGatheredButFewNeverWait() {
    renew(1, 16);
    answer(1, 1);
    renew(17, 32);
    answer(2, 16);
    now.set(Duration.ofMillis(2).toNanos());
    answer(17, 32);

    renew(33, 48);

    assertThat(attempts).isEmpty();
    Due pause = timers.remove();
    assertThat(pause.nanos).isEqualTo(Duration.ofMillis(3).toNanos());
    pause.task.run();
    now.set(Duration.ofMillis(7).toNanos());
    answer(33, 48);
    assertThat(timers).as("no pause after an entry that took long enough").isEmpty();
  }

  private void renew(long first, long last) {
    for (long id = first; id <= last; id++) {
      var _ = renewals.renew(id);
    }
  }

  /// Answers the next attempt, which must be for these leases.
  private void answer(long first, long last) {
    List<Long> leases = LongStream.rangeClosed(first, last).boxed().toList();
    assertThat(requests.remove()).isEqualTo(new LeaseRequest.Renew(leases));
    Duration minute = Duration.ofMinutes(1);
    attempts
        .remove()
        .complete(
            leases.stream().map(id -> new LeaseStatus(id, minute, minute, List.of())).toList());
  }
}

package dengine.embedded.request;

import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.engine.NodeStatus;
import dengine.grpc.admin.AdminCalls;
import dengine.raft.ClusterVersion;
import dengine.raft.MembershipChange;
import dengine.raft.Refusal;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Runs one administrative call, and retries it while the leader rejects it for a reason that can
/// pass. A rejected attempt has changed nothing. If time runs out, the caller gets the last
/// rejection. Owned by the calling thread, which it blocks.
public final class AdminRetries {

  private static final Duration PAUSE = Duration.ofMillis(20);

  /// No retry starts in the last tenth of the deadline, or with less than this left. A late
  /// response would turn a definite rejection into an unknown outcome.
  private static final Duration MIN_RESERVE = Duration.ofMillis(250);

  /// A transfer that times out has paused all requests for an election timeout.
  private static final int MAX_TRANSFERS = 3;

  private final Node node;
  private final Duration deadline;
  private final long start = System.nanoTime();
  private Duration left;
  private int failedTransfers;

  public AdminRetries(Node node, Duration deadline) {
    this.node = node;
    this.deadline = deadline;
    this.left = deadline;
  }

  /// Waits for other changes and transfers to end, and for members to respond and catch up.
  public long changeMembership(MembershipChange change) {
    return retry(
        () -> node.changeMembership(change, left),
        rejection ->
            rejection instanceof Refusal.ChangeInProgress
                || rejection instanceof Refusal.Transferring
                || rejection instanceof Refusal.Overloaded
                || (rejection instanceof Refusal.WouldLoseQuorum
                    && !rejection.equals(Refusal.WouldLoseQuorum.NO_VOTER_LEFT)));
  }

  /// Waits for members that have not reported their version, as after a restart.
  public ClusterVersion upgrade() {
    try {
      return node.upgrade(left);
    } catch (NodeException.Refused rejected) {
      do {
        if (!(rejected.refusal() instanceof Refusal.Invalid) || !pause()) {
          throw rejected;
        }
      } while (node.replicas().members().stream().anyMatch(it -> it.newestVersion().isEmpty()));
      return node.upgrade(left);
    }
  }

  /// Waits for another transfer to end, and for a target that was too slow to catch up.
  public void transferLeadership(int to) {
    var unused =
        retry(
            () -> {
              // The target may still take over after its transfer has timed out.
              if (failedTransfers == 0 || node.role().leader() == node.id()) {
                node.transferLeadership(to, left);
              } else if (!awaitLeader(to)) {
                throw new NodeException.Refused(new Refusal.NotLeader(node.role().leader()));
              }
              return true;
            },
            rejection ->
                rejection instanceof Refusal.Transferring
                    || (rejection.equals(Refusal.Invalid.TRANSFER_TIMED_OUT)
                        && ++failedTransfers < MAX_TRANSFERS
                        && awaitCaughtUp(to)));
  }

  /// Returns whether the next leader is the target of the transfer.
  private boolean awaitLeader(int to) {
    do {
      int leader = node.role().leader();
      if (leader != 0) {
        return to == 0 ? leader != node.id() : leader == to;
      }
    } while (pause());
    return false;
  }

  /// Waits until the target responds and has caught up, or this node no longer leads. Returns false
  /// if time runs out.
  private boolean awaitCaughtUp(int to) {
    long since = System.nanoTime();
    long index = node.status().lastIndex();
    while (pause()) {
      long waitedMillis = Duration.ofNanos(System.nanoTime() - since).toMillis();
      NodeStatus status = node.status();
      if (status.leader() != node.id()
          || status.peers().stream()
              .filter(peer -> to == 0 || peer.id() == to)
              .anyMatch(it -> it.matchIndex() >= index && it.lastContactMillis() < waitedMillis)) {
        return true;
      }
    }
    return false;
  }

  private <T> T retry(Supplier<T> attempt, Predicate<Refusal> mayPass) {
    while (true) {
      try {
        return attempt.get();
      } catch (NodeException.Refused rejected) {
        if (!mayPass.test(rejected.refusal()) || !pause()) {
          throw rejected;
        }
      }
    }
  }

  /// Returns whether the caller still waits after the pause, and has time for another attempt.
  private boolean pause() {
    if (!hasTime()) {
      return false;
    }
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    return hasTime() && !AdminCalls.isCancelled();
  }

  private boolean hasTime() {
    left = deadline.minusNanos(System.nanoTime() - start);
    return left.compareTo(MIN_RESERVE) > 0 && left.compareTo(deadline.dividedBy(10)) > 0;
  }
}

package dengine.api;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The progress of [Admin#replace].
///
/// @param complete whether the new node is a voter and the old one is removed. Otherwise the new
///     node is a learner that is still catching up; the cluster completes the replacement, and the
///     old member keeps its vote until then
/// @param membership the last known configuration
public record Replacement(boolean complete, ClusterMembership membership) {

  /// Waits until the new node has replaced the old one, or the timeout elapses.
  static Replacement await(Admin admin, int oldId, int newId, Duration atMost) {
    CompletableFuture<ClusterMembership> done = new CompletableFuture<>();
    Admin.Watching watching =
        admin.watchMembership(
            now -> {
              if (isOver(now, oldId, newId)) {
                done.complete(now);
              }
            });
    try (watching) {
      return new Replacement(true, done.get(Math.max(1, atMost.toNanos()), TimeUnit.NANOSECONDS));
    } catch (TimeoutException e) {
      return new Replacement(false, admin.listMembers());
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new OutcomeUnknownException("interrupted while waiting for a member to be replaced", e);
    }
  }

  private static boolean isOver(ClusterMembership now, int oldId, int newId) {
    return now.member(oldId).isEmpty()
        && now.member(newId)
            .filter(member -> member.standing() == ClusterMember.Standing.VOTER)
            .isPresent();
  }
}

package dengine.embedded;

import dengine.api.Admin;
import dengine.api.Auth;
import dengine.api.ClusterMembership;
import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.NewMember;
import dengine.api.OutcomeUnknownException;
import dengine.api.Snapshot;
import dengine.api.SnapshotFailedException;
import dengine.embedded.request.AdminRetries;
import dengine.embedded.request.ClusterView;
import dengine.embedded.request.NodeErrors;
import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.grpc.admin.ReadIndexSource;
import dengine.kv.access.StateCopy;
import dengine.raft.Membership;
import dengine.raft.MembershipChange;
import dengine.raft.Refusal;
import dengine.storage.snapshot.BackupWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/// Implements cluster administration on the node in this process.
///
/// @param users creates the administration of users for a deadline
record EmbeddedAdmin(
    Node node,
    ClusterView cluster,
    NodeErrors errors,
    Duration deadline,
    Function<Duration, Auth> users)
    implements Admin, ReadIndexSource {

  EmbeddedAdmin {
    EngineConfig.checkDeadline(deadline);
  }

  static EmbeddedAdmin of(NodeHost host, Function<Duration, Auth> users) {
    NodeErrors errors = new NodeErrors(host.cluster());
    return new EmbeddedAdmin(host.node(), host.cluster(), errors, host.config().deadline(), users);
  }

  @Override
  public Auth auth() {
    return users.apply(deadline);
  }

  @Override
  public void drain(boolean out) {
    if (!out && node.isDrainPersistent()) {
      storeDrain(false);
    } else {
      var unused = node.drain(out, false);
    }
  }

  @Override
  public void drainPersistently() {
    storeDrain(true);
  }

  private void storeDrain(boolean out) {
    node.checkMayBlock();
    CompletableFuture<Void> stored = node.drain(out, true);
    try {
      CompletableFuture.anyOf(stored, node.terminated().handle((result, failure) -> true))
          .get(deadline.toNanos(), TimeUnit.NANOSECONDS);
      if (!stored.isDone()) {
        throw new OutcomeUnknownException("the node stopped before it could store the change");
      }
    } catch (TimeoutException | ExecutionException | InterruptedException e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new OutcomeUnknownException(
          "the change is in effect, but is not on disk yet and may not survive a restart", e);
    }
  }

  @Override
  public boolean isDraining() {
    return node.isDrained();
  }

  @Override
  public Admin withDeadline(Duration longest) {
    return new EmbeddedAdmin(node, cluster, errors, longest, users);
  }

  @Override
  public ClusterMembership listMembers() {
    return errors.call(cluster::view);
  }

  @Override
  public long add(NewMember member) {
    AdminRetries call = retries();
    publishOwnAddress(call);
    MembershipChange add =
        new MembershipChange.Add(
            member.id(),
            new Membership.Member(
                member.address(), member.incarnation(), member.readOnly(), member.replaces()));
    // A node that joins retries on its own, and logs why it has to.
    boolean joins = member.incarnation() != 0;
    return errors.call(
        () -> joins ? node.changeMembership(add, deadline) : call.changeMembership(add));
  }

  /// A single node may have moved since its address was written to the log, or never had one. A
  /// joining node needs the current address.
  private void publishOwnAddress(AdminRetries call) {
    Optional<String> moved = cluster.movedAlone();
    if (moved.isPresent()) {
      if (moved.get().isEmpty()) {
        throw new InvalidRequestException(
            "this node has no address at which other members could reach it: restart it"
                + " with an address");
      }
      MembershipChange readdress = new MembershipChange.Readdress(node().id(), moved.get());
      var unused = errors.call(() -> call.changeMembership(readdress));
    }
  }

  @Override
  public long promote(List<Integer> ids) {
    return change(new MembershipChange.Promote(requireSome(ids)));
  }

  @Override
  public long demote(int id) {
    return change(new MembershipChange.Demote(id));
  }

  @Override
  public long remove(List<Integer> ids) {
    return change(new MembershipChange.Remove(requireSome(ids)));
  }

  @Override
  public long readdress(int id, String address) {
    // The record checks id and address.
    NewMember moved = NewMember.voter(id, address);
    return change(new MembershipChange.Readdress(moved.id(), moved.address()));
  }

  private static List<Integer> requireSome(List<Integer> ids) {
    if (ids.isEmpty()) {
      throw new InvalidRequestException("ids", "none", "one or more");
    }
    return ids;
  }

  private long change(MembershipChange change) {
    return errors.call(() -> retries().changeMembership(change));
  }

  private AdminRetries retries() {
    return new AdminRetries(node, deadline);
  }

  @Override
  public void transferLeadership(int to) {
    errors.run(() -> retries().transferLeadership(to));
  }

  @Override
  public String upgrade() {
    return errors.call(() -> retries().upgrade().toString());
  }

  @Override
  public long readIndex() {
    return errors.call(() -> node.read(true, node::appliedIndex, deadline));
  }

  @Override
  public Snapshot createSnapshot() {
    long start = node.clock().nanoTime();
    CompletableFuture<SnapshotStore.Snapshot> taking = node().snapshot();
    try {
      SnapshotStore.Snapshot taken = taking.get(deadline.toNanos(), TimeUnit.NANOSECONDS);
      long left = deadline.toNanos() - (node.clock().nanoTime() - start);
      // Not all that is left, because the response to a remote caller must arrive in time.
      return described(BackupLength.describe(node, taken, left / 2));
    } catch (TimeoutException e) {
      throw new OutcomeUnknownException(
          "the snapshot did not finish within "
              + deadline.toMillis()
              + " ms; the node continues in the background",
          e);
    } catch (ExecutionException e) {
      throw snapshotFailure(e.getCause() == null ? e : e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new OutcomeUnknownException(
          "interrupted while waiting for the snapshot; the node continues in the background", e);
    }
  }

  @Override
  public Snapshot saveSnapshot(OutputStream out) throws IOException {
    long acknowledged;
    try {
      acknowledged = readIndex();
    } catch (ClusterUnavailableException e) {
      throw e.duringBackup();
    }
    try {
      // No deadline, because the time depends on the data. The request fails if the node stops.
      var unused = node.snapshot().get();
    } catch (ExecutionException e) {
      throw snapshotFailure(e.getCause() == null ? e : e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SnapshotFailedException("interrupted while waiting for the snapshot", e);
    }
    return saveNewest(out, acknowledged);
  }

  @Override
  public Snapshot saveExistingSnapshot(OutputStream out) throws IOException {
    return saveNewest(out, 0);
  }

  private Snapshot saveNewest(OutputStream out, long minIndex) throws IOException {
    try (SnapshotStore.Reading reading = node().openSnapshot()) {
      if (reading.snapshot().point().position().index() < minIndex) {
        throw new SnapshotFailedException(
            "the node no longer has the snapshot that it has just taken; try again");
      }
      return described(
          BackupWriter.write(reading, node().identity().clusterId(), StateCopy::forBackup, out));
    } catch (NodeException | StorageException failure) {
      throw snapshotFailure(failure);
    }
  }

  private RuntimeException snapshotFailure(Throwable cause) {
    return switch (cause) {
      case NodeException.Refused rejected
          when rejected.refusal() instanceof Refusal.Invalid invalid ->
          new SnapshotFailedException(invalid.why(), rejected);
      case NodeException failure -> errors.toException(failure);
      default -> new SnapshotFailedException(String.valueOf(cause.getMessage()), cause);
    };
  }

  private Snapshot described(SnapshotStore.Snapshot snapshot) {
    return new Snapshot(
        node().id(),
        snapshot.point().position().index(),
        snapshot.point().position().term(),
        snapshot.bytes(),
        snapshot.createdMillis());
  }

  @Override
  public Watching watchMembership(Consumer<ClusterMembership> listener) {
    return node()
            .watchMembership(
                now -> {
                  // A node that has not yet joined or bootstrapped its cluster has no
                  // configuration.
                  if (!now.membership().equals(Membership.NONE)) {
                    listener.accept(cluster.view(now));
                  }
                })
        ::close;
  }
}

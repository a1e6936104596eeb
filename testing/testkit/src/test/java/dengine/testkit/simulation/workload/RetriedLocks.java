package dengine.testkit.simulation.workload;

import com.google.protobuf.ByteString;
import dengine.proto.etcd.CampaignRequest;
import dengine.proto.etcd.ElectionGrpc;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.LeaseGrantRequest;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseRevokeRequest;
import dengine.proto.etcd.LockGrpc;
import dengine.proto.etcd.LockRequest;
import dengine.proto.etcd.TxnRequest;
import dengine.testkit.simulation.machine.SimulatedCluster;
import io.grpc.Status;
import java.util.function.Consumer;

/// Clients that compete for one lock with `Lock` and `Campaign`. Their calls time out, and overlap
/// with their retries on other nodes. Leases outlast the run, so a holder must keep its key until
/// it revokes its lease.
final class RetriedLocks implements Activity {

  private static final ByteString NAME = ByteString.copyFromUtf8("lock");
  private static final int CLIENTS = 2;
  private static final long TTL_SECONDS = 86_400;
  private static final int PATIENCE_TIMEOUTS = 500;

  private final SimulatedCluster cluster;
  private final EtcdClients clients;
  private boolean running = true;
  private int active = CLIENTS;
  private long lastLease;
  private long lastToken;
  private boolean held;

  RetriedLocks(SimulatedCluster cluster, EtcdClients clients) {
    this.cluster = cluster;
    this.clients = clients;
  }

  @Override
  public void begin() {
    for (int i = 0; i < CLIENTS; i++) {
      clients.later(this::nextSession);
    }
  }

  @Override
  public void end() {
    running = false;
  }

  @Override
  public void judge() {
    for (int i = 0; i < PATIENCE_TIMEOUTS && active > 0; i++) {
      cluster
          .scheduler()
          .runUntil(cluster.scheduler().now() + cluster.parameters().electionTimeout());
    }
    clients.check(active == 0, "a client does not get the lock in a healthy cluster");
  }

  private void nextSession() {
    if (!running) {
      active--;
      return;
    }
    clients.call(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(++lastLease).setTTL(TTL_SECONDS).build(),
        lease -> new Session(lease.getID()).acquire(),
        failure -> clients.later(this::nextSession));
  }

  /// One lease, with which the lock is acquired once.
  private final class Session {
    private final long lease;
    private final boolean campaigns = cluster.random().nextBoolean();
    private boolean granted;
    private boolean released;

    Session(long lease) {
      this.lease = lease;
    }

    /// Continues while the lock is held, as delayed duplicates would.
    void acquire() {
      if (released) {
        return;
      }
      Consumer<Status> failed =
          status -> cluster.coverage().hitIf(granted && !released, "a holder's call failed");
      if (campaigns) {
        var request = CampaignRequest.newBuilder().setName(NAME).setLease(lease).build();
        clients.call(
            ElectionGrpc.getCampaignMethod(),
            request,
            clients.randomTime(),
            response -> hold(response.getLeader().getKey()),
            failed);
      } else {
        var request = LockRequest.newBuilder().setName(NAME).setLease(lease).build();
        clients.call(
            LockGrpc.getLockMethod(),
            request,
            clients.randomTime(),
            response -> hold(response.getKey()),
            failed);
      }
      clients.later(this::acquire);
    }

    private void hold(ByteString key) {
      if (!granted) {
        clients.check(!held, "the lock has two holders");
        granted = true;
        held = true;
        cluster.coverage().hit(campaigns ? "elected" : "locked");
        clients.later(() -> verify(key));
      }
    }

    private void verify(ByteString key) {
      TxnRequest.Builder read = TxnRequest.newBuilder();
      read.addSuccessBuilder().getRequestRangeBuilder().setKey(key);
      clients.call(
          KVGrpc.getTxnMethod(),
          read.build(),
          response -> {
            var found = response.getResponses(0).getResponseRange().getKvsList();
            clients.check(!found.isEmpty(), "the holder's key was deleted");
            clients.check(
                found.getFirst().getCreateRevision() > lastToken,
                "the holder's fencing token did not increase");
            lastToken = found.getFirst().getCreateRevision();
            held = false;
            released = true;
            revoke();
          },
          failure -> clients.later(() -> verify(key)));
    }

    private void revoke() {
      clients.call(
          LeaseGrpc.getLeaseRevokeMethod(),
          LeaseRevokeRequest.newBuilder().setID(lease).build(),
          response -> nextSession(),
          failure ->
              clients.later(
                  failure.getCode() == Status.Code.NOT_FOUND
                      ? RetriedLocks.this::nextSession
                      : this::revoke));
    }
  }
}

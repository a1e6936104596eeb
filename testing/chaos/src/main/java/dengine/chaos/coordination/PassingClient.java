package dengine.chaos.coordination;

import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.chaos.cluster.EventStream;
import dengine.chaos.cluster.TestClient;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// A client that connects, uses a watch, a lease and a lock, and leaves.
public final class PassingClient {
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final int LOCKS = 4;

  private PassingClient() {}

  /// Visits with the native client.
  ///
  /// @param tidy whether it releases everything before it closes its connection
  public static void visit(TestClient.Delegating client, RandomGenerator random, boolean tidy) {
    visit(new NativeCoordinator(client), random, tidy);
  }

  /// Visits with etcd's protocol.
  public static void visit(List<InetSocketAddress> nodes, RandomGenerator random, boolean tidy) {
    visit(new EtcdCoordinator(nodes), random, tidy);
  }

  private static void visit(Coordinator connected, RandomGenerator random, boolean tidy) {
    try (Coordinator client = connected) {
      long lease = client.grant(TTL).id();
      // Each key is new, so that anything that is kept for a deleted key adds up.
      String key = "/passing/" + lease;
      long revision =
          client.commit(Transaction.of(Operation.put(key, "", TimeToLive.of(lease)))).revision();
      EventStream events = client.watch(KeyRange.prefix(key), revision);
      var _ = events.poll(TTL);
      var _ = client.renew(lease);
      Optional<Coordinator.Lock> lock =
          client.tryLock("passing-" + random.nextInt(LOCKS), TTL, Duration.ofMillis(500));
      if (tidy) {
        lock.ifPresent(Coordinator.Lock::close);
        events.close();
        client.revoke(lease);
      }
    }
  }
}

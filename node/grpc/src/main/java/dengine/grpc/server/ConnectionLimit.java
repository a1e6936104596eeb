package dengine.grpc.server;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Limits the connections to a server. When there are many, hosts with few connections are still
/// admitted, so that one client's idle connections cannot lock others out. Thread-safe.
public final class ConnectionLimit {

  /// A host may always have this many as long as the server has any capacity left.
  static final int FEW = 10;

  private final int many;
  private final AtomicInteger all = new AtomicInteger();
  private final Map<String, Integer> byHost = new ConcurrentHashMap<>();

  /// @param many connections for all; half as many again are for hosts that have few
  public ConnectionLimit(int many) {
    this.many = many;
  }

  /// Counts a new connection until it is given to [#end].
  ///
  /// @return whether the connection is admitted
  public boolean begin(String host) {
    int current = all.incrementAndGet();
    int ofHost = byHost.merge(host, 1, Integer::sum);
    return current <= many || (current <= many + many / 2 && ofHost <= FEW);
  }

  /// The connection does not count any more. Must be called once for each.
  public void end(String host) {
    all.decrementAndGet();
    byHost.computeIfPresent(host, (unused, count) -> count == 1 ? null : count - 1);
  }

  /// Connections that count now.
  public int count() {
    return all.get();
  }
}

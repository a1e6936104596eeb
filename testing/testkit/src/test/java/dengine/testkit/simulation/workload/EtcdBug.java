package dengine.testkit.simulation.workload;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.Transaction;
import java.lang.reflect.Proxy;

/// Bugs that are injected between etcd's services and the engine's client.
public enum EtcdBug {
  NONE,
  /// A failed call deletes the key that it created, even if a retry has used it since.
  CLEANUP_IGNORES_LATER_CALLS,
  /// A failed retry deletes the key, even if an earlier call was granted it.
  CLEANUP_IGNORES_EARLIER_CALLS,
  /// Each part of a read-only transaction reads the latest revision.
  TRANSACTION_READS_SEVERAL_REVISIONS;

  /// Wraps a client, and the clients that are derived from it.
  <T> T inject(Class<T> type, Object client) {
    if (this == NONE) {
      return type.cast(client);
    }
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (arguments != null) {
                arguments[0] = corrupt(arguments[0]);
              }
              Object result = method.invoke(client, arguments);
              return result instanceof Client || result instanceof AsyncClient
                  ? inject(method.getReturnType(), result)
                  : result;
            }));
  }

  private Object corrupt(Object request) {
    if (this == TRANSACTION_READS_SEVERAL_REVISIONS) {
      return request instanceof RangeQuery query ? query.at(0) : request;
    }
    if (request instanceof Transaction cleanup
        && !cleanup.conditions().isEmpty()
        && cleanup.conditions().getFirst() instanceof Condition.OfCounter guard
        && guard.counter() == Condition.Counter.MOD_REVISION) {
      return Transaction.when(
              this == CLEANUP_IGNORES_LATER_CALLS
                  ? Condition.createRevision(guard.key(), guard.comparison(), guard.number())
                  : guard)
          .then(Operation.delete(guard.key()));
    }
    return request;
  }
}

package dengine.testkit.simulation.workload;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.Operation;
import dengine.api.RangeResult;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.kv.request.Request;
import dengine.kv.request.RequestContext;
import dengine.kv.request.RequestService;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Bugs that are injected between etcd's services and the engine.
public enum EtcdBug {
  NONE,
  /// A failed call deletes the key that it created, even if a retry has used it since.
  CLEANUP_IGNORES_LATER_CALLS,
  /// A failed retry deletes the key, even if an earlier call was granted it.
  CLEANUP_IGNORES_EARLIER_CALLS,
  /// The last range of a read-only transaction is read later than the others.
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

  /// Wraps the service that executes requests.
  RequestService inject(RequestService service) {
    if (this != TRANSACTION_READS_SEVERAL_REVISIONS) {
      return service;
    }
    return new RequestService() {
      @Override
      @SuppressWarnings("unchecked") // a transaction has the same result either way
      public <T> CompletableFuture<T> submit(Request<T> request, RequestContext context) {
        return request instanceof Request.ReadOnly read
            ? (CompletableFuture<T>) readSeparately(service, read, context)
            : service.submit(request, context);
      }
    };
  }

  /// Runs the transaction twice, and takes its last range from the second run.
  private static CompletableFuture<TransactionResult> readSeparately(
      RequestService service, Request.ReadOnly read, RequestContext context) {
    return service
        .submit(read, context)
        .thenCompose(
            first -> service.submit(read, context).thenApply(second -> mix(first, second)));
  }

  private static TransactionResult mix(TransactionResult first, TransactionResult second) {
    List<RangeResult> ranges = new ArrayList<>(first.ranges());
    // The other branch reads a different key last, which would be a different bug.
    if (!ranges.isEmpty() && first.succeeded() == second.succeeded()) {
      ranges.set(ranges.size() - 1, second.ranges().getLast());
    }
    return new TransactionResult(
        first.succeeded(), second.revision(), List.of(), ranges, List.of(), List.of());
  }

  private Object corrupt(Object request) {
    if (this != TRANSACTION_READS_SEVERAL_REVISIONS
        && request instanceof Transaction cleanup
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

package dengine.etcd.call;

import dengine.api.Admin;
import dengine.api.DEngineException;
import dengine.grpc.admin.AdminCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/// [AdminCalls] that fail with etcd's codes and texts, by which clients decide whether to retry.
public record OperatorCalls(AdminCalls own) {

  public <R> void change(StreamObserver<R> caller, Function<Admin, R> operation) {
    own.change(caller, translated(operation));
  }

  public <R> void read(StreamObserver<R> caller, Function<Admin, R> operation) {
    own.read(caller, translated(operation));
  }

  private static <T> Function<Admin, T> translated(Function<Admin, T> operation) {
    return admin -> {
      try {
        return operation.apply(admin);
      } catch (DEngineException | CompletionException failure) {
        throw EtcdErrors.of(failure);
      }
    };
  }
}

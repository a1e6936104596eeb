package dengine.etcd.lock;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.etcd.call.EtcdErrors;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.Calls;
import dengine.grpc.call.WireError;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipeline.Outcome;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.Caller;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs calls that may wait indefinitely, such as for a lock, and limits their number. A call ends
/// when its caller disconnects.
public final class BlockingCalls {

  /// The maximum number of waiting calls.
  private static final int MAX_CALLS = 10_000;

  private final Semaphore permits;
  private final Function<Caller, Client> clients;
  private final RequestPipelines pipelines;

  /// @param clients provides a client with the permissions of a caller
  public BlockingCalls(Function<Caller, Client> clients, RequestPipelines pipelines) {
    this(clients, pipelines, MAX_CALLS);
  }

  BlockingCalls(Function<Caller, Client> clients, RequestPipelines pipelines, int maxCalls) {
    this.permits = new Semaphore(maxCalls);
    this.clients = clients;
    this.pipelines = pipelines;
  }

  /// Runs a call with one response. It counts as a request, even if it is rejected.
  ///
  /// @param action names the call in the audit log
  /// @param name of the lock or election
  /// @param operation must not block. Its argument completes when the call has ended
  <R> void run(
      StreamObserver<R> caller,
      String action,
      Bytes name,
      Function<CompletableFuture<?>, CompletableFuture<R>> operation) {
    ServerCallStreamObserver<R> call = Calls.serverSide(caller);
    Outcome outcome = pipelines.forCall().track(Metering.WAIT, action, name::toString);
    if (!admit(call, outcome)) {
      return;
    }
    CompletableFuture<Void> ended = new CompletableFuture<>();
    call.setOnCancelHandler(() -> ended.complete(null));
    call.setOnCloseHandler(() -> ended.complete(null));
    var unused =
        CompletableFuture.allOf()
            .thenCompose(start -> operation.apply(ended))
            .thenAccept(
                response -> {
                  if (!call.isCancelled()) {
                    call.onNext(response);
                  }
                })
            .whenComplete((sent, failure) -> finish(call, outcome, failure));
  }

  /// Runs a call with any number of responses on its own virtual thread, which is interrupted when
  /// the call ends. Like a watch, it is not counted.
  <R> void stream(
      StreamObserver<R> caller,
      String action,
      Bytes name,
      BiConsumer<Client, ServerCallStreamObserver<R>> operation) {
    ServerCallStreamObserver<R> call = Calls.serverSide(caller);
    Outcome outcome = pipelines.forCall().track(Metering.NONE, action, name::toString);
    if (!admit(call, outcome)) {
      return;
    }
    Client client = clients.apply(CallerInterceptor.ofThisCall());
    Executor ownThread =
        task -> {
          Thread thread = Thread.ofVirtual().unstarted(task);
          call.setOnCancelHandler(thread::interrupt);
          call.setOnCloseHandler(thread::interrupt);
          call.setOnReadyHandler(() -> LockSupport.unpark(thread));
          thread.start();
        };
    var unused =
        CompletableFuture.runAsync(() -> operation.accept(client, call), ownThread)
            .whenComplete((done, failure) -> finish(call, outcome, failure));
  }

  private boolean admit(StreamObserver<?> call, Outcome outcome) {
    if (permits.tryAcquire()) {
      return true;
    }
    var rejection = EtcdErrors.error(Status.RESOURCE_EXHAUSTED, "etcdserver: too many requests");
    outcome.report(rejection);
    call.onError(rejection);
    return false;
  }

  private void finish(
      ServerCallStreamObserver<?> call, Outcome outcome, @Nullable Throwable failure) {
    permits.release();
    if (call.isCancelled()) {
      outcome.report(failure == null ? null : Status.CANCELLED.asRuntimeException());
    } else if (failure == null) {
      outcome.report(null);
      call.onCompleted();
    } else {
      outcome.report(WireError.unwrap(failure));
      call.onError(EtcdErrors.of(failure));
    }
  }

  /// Waits until the caller has read what was sent, or has gone. For the thread of the call.
  static void awaitReady(ServerCallStreamObserver<?> call) {
    while (!call.isReady() && !Thread.currentThread().isInterrupted()) {
      LockSupport.park(call);
    }
  }
}

package dengine.etcd.lock;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.etcd.call.EtcdErrors;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.Calls;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipeline.Outcome;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.Caller;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Runs calls that block, such as waiting for a lock. Each has its own virtual thread, which ends
/// when the caller disconnects.
public final class BlockingCalls {

  /// Most calls that wait.
  private static final int MAX_CALLS = 10_000;

  private final Semaphore permits;
  private final Function<Caller, Client> clients;
  private final RequestPipelines pipelines;

  /// @param clients with the rights of a caller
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
  <R> void run(StreamObserver<R> caller, String action, Bytes name, Function<Client, R> operation) {
    start(
        caller,
        pipelines.forCall().track(Metering.WAIT, action, name::toString),
        (client, call) -> {
          R response = operation.apply(client);
          if (!call.isCancelled()) {
            call.onNext(response);
          }
        });
  }

  /// Like [#run], for a call with any number of responses. Like a watch, it is not counted.
  <R> void stream(
      StreamObserver<R> caller,
      String action,
      Bytes name,
      BiConsumer<Client, ServerCallStreamObserver<R>> operation) {
    start(caller, pipelines.forCall().track(Metering.NONE, action, name::toString), operation);
  }

  private <R> void start(
      StreamObserver<R> caller,
      Outcome outcome,
      BiConsumer<Client, ServerCallStreamObserver<R>> operation) {
    ServerCallStreamObserver<R> call = Calls.serverSide(caller);
    if (!permits.tryAcquire()) {
      var rejection = EtcdErrors.error(Status.RESOURCE_EXHAUSTED, "etcdserver: too many requests");
      outcome.report(rejection);
      caller.onError(rejection);
      return;
    }
    Client client = clients.apply(CallerInterceptor.ofThisCall());
    Thread thread =
        Thread.ofVirtual()
            .unstarted(
                () -> {
                  try {
                    serve(call, outcome, () -> operation.accept(client, call));
                  } finally {
                    permits.release();
                  }
                });
    call.setOnCancelHandler(thread::interrupt);
    call.setOnCloseHandler(thread::interrupt);
    call.setOnReadyHandler(() -> LockSupport.unpark(thread));
    thread.start();
  }

  private static void serve(ServerCallStreamObserver<?> call, Outcome outcome, Runnable operation) {
    try {
      operation.run();
    } catch (RuntimeException failure) {
      if (call.isCancelled()) {
        outcome.report(Status.CANCELLED.asRuntimeException());
      } else {
        outcome.report(failure);
        call.onError(EtcdErrors.of(failure));
      }
      return;
    }
    outcome.report(null);
    if (!call.isCancelled()) {
      call.onCompleted();
    }
  }

  /// Waits until the caller has read what was sent, or has gone. For the thread of the call.
  static void awaitReady(ServerCallStreamObserver<?> call) {
    while (!call.isReady() && !Thread.currentThread().isInterrupted()) {
      LockSupport.park(call);
    }
  }
}

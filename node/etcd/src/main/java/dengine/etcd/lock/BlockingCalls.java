package dengine.etcd.lock;

import dengine.api.Client;
import dengine.etcd.call.EtcdErrors;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.Caller;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Calls that wait for others, such as for a lock: each has a virtual thread of its own, which ends
/// when the caller goes away.
public final class BlockingCalls {

  /// Most calls that wait.
  private static final int MOST = 10_000;

  private final Semaphore permits;
  private final Function<Caller, Client> clients;
  private final RequestPipelines pipelines;

  /// @param clients with the rights of a caller
  public BlockingCalls(Function<Caller, Client> clients, RequestPipelines pipelines) {
    this(clients, pipelines, MOST);
  }

  BlockingCalls(Function<Caller, Client> clients, RequestPipelines pipelines, int maxCalls) {
    this.permits = new Semaphore(maxCalls);
    this.clients = clients;
    this.pipelines = pipelines;
  }

  /// Counts the call as a request, even if it is rejected. The operation uses the blocking client,
  /// so its steps are not audited.
  <R> void run(StreamObserver<R> caller, Function<Client, R> operation) {
    var _ = pipelines.forCall().count(Metering.REQUEST);
    stream(
        caller,
        (client, call) -> {
          R response = operation.apply(client);
          if (!call.isCancelled()) {
            call.onNext(response);
          }
        });
  }

  /// Runs a call with any number of responses. Like a watch, it is not counted.
  <R> void stream(
      StreamObserver<R> caller, BiConsumer<Client, ServerCallStreamObserver<R>> operation) {
    if (!(caller instanceof ServerCallStreamObserver<R> call)) {
      throw new IllegalArgumentException("not a server's call: " + caller);
    }
    if (!permits.tryAcquire()) {
      caller.onError(
          EtcdErrors.error(io.grpc.Status.RESOURCE_EXHAUSTED, "etcdserver: too many requests"));
      return;
    }
    Client client = clients.apply(CallerInterceptor.ofThisCall());
    Thread thread =
        Thread.ofVirtual()
            .unstarted(
                () -> {
                  try {
                    operation.accept(client, call);
                    if (!call.isCancelled()) {
                      call.onCompleted();
                    }
                  } catch (RuntimeException failure) {
                    if (!call.isCancelled()) {
                      call.onError(EtcdErrors.of(failure));
                    }
                  } finally {
                    permits.release();
                  }
                });
    call.setOnCancelHandler(thread::interrupt);
    call.setOnCloseHandler(thread::interrupt);
    call.setOnReadyHandler(() -> LockSupport.unpark(thread));
    thread.start();
  }

  /// Waits until the caller has read what was sent, or has gone. For the thread of the call.
  static void awaitReady(ServerCallStreamObserver<?> call) {
    while (!call.isReady() && !Thread.currentThread().isInterrupted()) {
      LockSupport.park(call);
    }
  }
}

package dengine.etcd.lease;

import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.EtcdErrors;
import dengine.proto.etcd.LeaseKeepAliveRequest;
import dengine.proto.etcd.LeaseKeepAliveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/// One client's lease keepalive stream. Each response is sent as soon as it is ready.
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {

  /// The maximum number of in-flight renewals of one stream; further ones are not read.
  private static final int MAX_WAITING = 1024;

  /// After this many responses, the stream asks for the same number of requests. It asks in batches
  /// because each time costs a task on the network thread.
  private static final int READ_TOGETHER = 64;

  private final EtcdContext context;
  private final LongFunction<CompletableFuture<Long>> renewals;
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> caller;
  private int waiting;
  private int responded;
  private boolean ended;
  private boolean over;

  KeepAliveStream(
      EtcdContext context,
      LongFunction<CompletableFuture<Long>> renewals,
      ServerCallStreamObserver<LeaseKeepAliveResponse> caller) {
    this.context = context;
    this.renewals = renewals;
    this.caller = caller;
    caller.setOnCancelHandler(() -> {});
    caller.disableAutoRequest();
    caller.request(MAX_WAITING);
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    long id = request.getID();
    synchronized (this) {
      waiting++;
    }
    var unused =
        renewals
            .apply(id)
            .whenComplete(
                (seconds, failure) -> {
                  if (failure == null) {
                    send(id, seconds);
                  } else {
                    fail(failure);
                  }
                });
  }

  private synchronized void send(long id, long seconds) {
    if (!over) {
      caller.onNext(
          LeaseKeepAliveResponse.newBuilder()
              .setHeader(context.header())
              .setID(id)
              .setTTL(seconds)
              .build());
      waiting--;
      responded++;
      if (responded == READ_TOGETHER) {
        responded = 0;
        caller.request(READ_TOGETHER);
      }
      endIfDone();
    }
  }

  private synchronized void fail(Throwable failure) {
    if (!over) {
      over = true;
      caller.onError(EtcdErrors.of(failure));
    }
  }

  @Override
  public synchronized void onError(Throwable gone) {
    over = true;
  }

  @Override
  public synchronized void onCompleted() {
    ended = true;
    endIfDone();
  }

  private void endIfDone() {
    if (ended && waiting == 0 && !over) {
      over = true;
      caller.onCompleted();
    }
  }
}

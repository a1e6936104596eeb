package dengine.bench.etcd;

import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseKeepAliveRequest;
import dengine.proto.etcd.LeaseKeepAliveResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/// A client's open stream for the keep-alives of one lease, with one request in flight at a time.
final class KeepAliveStream implements AutoCloseable {

  private final LeaseKeepAliveRequest request;
  private final StreamObserver<LeaseKeepAliveRequest> requests;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile CompletableFuture<LeaseKeepAliveResponse> response = new CompletableFuture<>();

  KeepAliveStream(Channel channel, long lease) {
    request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    requests =
        LeaseGrpc.newStub(channel)
            .leaseKeepAlive(new EtcdCalls.ResponseObserver<>(one -> response.complete(one), ended));
    var _ = ended.whenComplete((_, _) -> fail());
  }

  synchronized CompletableFuture<?> renew() {
    CompletableFuture<LeaseKeepAliveResponse> next = new CompletableFuture<>();
    response = next;
    if (ended.isDone()) {
      fail();
    } else {
      requests.onNext(request);
    }
    return next.thenAccept(renewed -> EtcdCalls.expect(renewed.getTTL() > 0, "a renewal"));
  }

  private void fail() {
    response.completeExceptionally(new IllegalStateException("the keep-alive stream has ended"));
  }

  @Override
  public synchronized void close() {
    requests.onError(Status.CANCELLED.asException());
  }
}

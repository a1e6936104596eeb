package dengine.etcd.watch;

import dengine.etcd.auth.AuthenticationFailure;
import dengine.proto.etcd.ResponseHeader;
import dengine.proto.etcd.WatchRequest;
import dengine.proto.etcd.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.BooleanSupplier;

/// The watch stream of a caller whose token is missing or expired. As in etcd, it stays open and
/// rejects each watch: jetcd authenticates again after a rejection, but gives up if the stream
/// fails. It has no access to the store, and even its headers are empty.
///
/// Another stream's thread may end it: hence the lock.
final class RejectedWatchStream implements StreamObserver<WatchRequest> {

  /// After this many requests the stream fails, so that unread responses take little memory.
  private static final int MAX_REQUESTS = 16;

  private final ServerCallStreamObserver<WatchResponse> caller;
  private final AuthenticationFailure rejection;
  private final BooleanSupplier needsAuthentication;
  private int requests;
  private boolean over;

  /// @param needsAuthentication whether the caller is still unknown
  RejectedWatchStream(
      ServerCallStreamObserver<WatchResponse> caller,
      AuthenticationFailure rejection,
      BooleanSupplier needsAuthentication) {
    this.caller = caller;
    this.rejection = rejection;
    this.needsAuthentication = needsAuthentication;
    caller.disableAutoRequest();
    caller.request(MAX_REQUESTS + 1);
  }

  @Override
  public synchronized void onNext(WatchRequest request) {
    if (over) {
      return;
    }
    requests++;
    if (!needsAuthentication.getAsBoolean()) {
      fail(Status.UNAVAILABLE.withDescription("the caller is now authorized; try again"));
    } else if (requests > MAX_REQUESTS) {
      fail(rejection.status());
    } else if (request.hasCreateRequest()) {
      caller.onNext(
          WatchResponse.newBuilder()
              .setHeader(ResponseHeader.getDefaultInstance()) // Go's client needs one
              .setWatchId(EtcdWatchStream.NO_WATCH)
              .setCreated(true)
              .setCanceled(true)
              .setCancelReason(rejection.cancelReason())
              .build());
    }
  }

  /// Ends it with an error.
  synchronized void fail(Status why) {
    over = true;
    caller.onError(why.asRuntimeException());
  }

  /// Ends it without an error: after one, jetcd would end the watch that has taken its place.
  synchronized void end() {
    if (!over) {
      over = true;
      caller.onCompleted();
    }
  }

  @Override
  public synchronized void onError(Throwable gone) {
    over = true;
  }

  @Override
  public void onCompleted() {}
}

package dengine.grpc.service;

import dengine.proto.v1.Reply;
import dengine.proto.v1.SessionResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;

/// The server side of a session's call. Records what is sent, and fails when two threads use it at
/// once.
final class ModelCall extends ServerCallStreamObserver<SessionResponse> {

  /// The ids of the commands that got a reply, in the order of the replies.
  final List<Long> repliedIds = new ArrayList<>();

  int pongs;
  int requested;
  int completed;

  /// Runs when the session checks whether it may send.
  Runnable meanwhile = () -> {};

  /// Whether the caller reads.
  volatile boolean ready = true;

  private boolean used;

  private void use(Runnable action) {
    if (used || completed > 0) {
      throw new AssertionError(used ? "two threads at a time" : "used after its end");
    }
    used = true;
    action.run();
    used = false;
  }

  @Override
  public void onNext(SessionResponse response) {
    use(
        () -> {
          response.getRepliesList().stream().map(Reply::getId).forEach(repliedIds::add);
          pongs += response.getPong() == 0 ? 0 : 1;
        });
  }

  @Override
  public void onCompleted() {
    use(() -> {});
    completed++;
  }

  @Override
  public void request(int count) {
    use(() -> requested += count);
  }

  @Override
  public boolean isReady() {
    meanwhile.run();
    return ready;
  }

  @Override
  public void onError(Throwable failure) {
    throw new AssertionError(failure);
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void setOnCancelHandler(Runnable handler) {}

  @Override
  public void setOnReadyHandler(Runnable handler) {}

  @Override
  public void setOnReadyThreshold(int bytes) {}

  @Override
  public void disableAutoRequest() {}

  @Override
  public void disableAutoInboundFlowControl() {}

  @Override
  public void setCompression(String compression) {}

  @Override
  public void setMessageCompression(boolean enable) {}
}

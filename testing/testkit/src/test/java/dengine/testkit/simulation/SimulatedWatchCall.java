package dengine.testkit.simulation;

import dengine.proto.etcd.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;

/// The server's side of a watch stream whose client reads every response at once.
abstract class SimulatedWatchCall extends ServerCallStreamObserver<WatchResponse> {

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void setOnReadyHandler(Runnable handler) {}

  @Override
  public void setOnCancelHandler(Runnable handler) {}

  @Override
  public void setOnCloseHandler(Runnable handler) {}

  @Override
  public void disableAutoRequest() {}

  @Override
  public void disableAutoInboundFlowControl() {}

  @Override
  public void request(int count) {}

  @Override
  public void setMessageCompression(boolean enable) {}

  @Override
  public void setCompression(String compression) {}
}

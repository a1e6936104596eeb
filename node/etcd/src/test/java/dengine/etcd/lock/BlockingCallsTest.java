package dengine.etcd.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.ServiceActivity;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.request.RequestService;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class BlockingCallsTest {

  @Test
  void aCallOverTheLimitCountsAsARequest() {
    RequestCounter counter = new RequestCounter();
    Client unused = stub(Client.class);
    var pipelines =
        new RequestPipelines(stub(RequestService.class), ServiceOptions.DEFAULT, counter);
    Call call = new Call();

    new BlockingCalls(ignored -> unused, pipelines, 0)
        .run(call, "lock", Bytes.of("name"), ignored -> CompletableFuture.completedFuture("done"));

    assertThat(call.status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(counter.activity()).isEqualTo(new ServiceActivity(1, 0, 0, 0));
  }

  /// A client that can only derive other clients.
  private static <T> T stub(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (unused, method, ignored) -> stub(method.getReturnType())));
  }

  private static final class Call extends ServerCallStreamObserver<String> {
    Status status = Status.OK;

    @Override
    public void onError(Throwable failure) {
      status = Status.fromThrowable(failure);
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onNext(String response) {}

    @Override
    public void onCompleted() {}

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}
  }
}

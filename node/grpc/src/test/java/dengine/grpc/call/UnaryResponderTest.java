package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.RateLimitedException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class UnaryResponderTest {

  @Test
  void aTaskRunsOnTheCallingThreadOnceTheNetworkHasStopped() throws Exception {
    UnaryResponder responder;
    try (ExecutorService network = Executors.newSingleThreadExecutor()) {
      responder = new UnaryResponder(network, new RequestMemory());
      assertThat(threadOfTask(responder)).isNotSameAs(Thread.currentThread());
    }

    assertThat(threadOfTask(responder)).isSameAs(Thread.currentThread());
  }

  @Test
  void aLargeReadIsRejectedOnlyWhileThereIsNoMemoryForItsResponse() {
    RequestMemory memory = new RequestMemory();
    Consumer<Object> check = readCheck(memory, false);
    Bytes large = Bytes.wrap(new byte[1 << 20]);
    check.accept(large);

    memory.process(memory.limit());

    check.accept(Bytes.of("small"));
    assertThatThrownBy(() -> check.accept(large)).isInstanceOf(RateLimitedException.class);
  }

  @Test
  void aLargeReadIsRejectedOnceItsCallIsCancelled() {
    Consumer<Object> check = readCheck(new RequestMemory(), true);

    assertThatThrownBy(() -> check.accept(Bytes.wrap(new byte[1 << 20])))
        .isInstanceOf(RateLimitedException.class);
  }

  private static Consumer<Object> readCheck(RequestMemory memory, boolean isCancelled) {
    return new UnaryResponder(Runnable::run, memory).readCheck(new SilentCall(isCancelled));
  }

  private static final class SilentCall extends ServerCallStreamObserver<Object> {
    private final boolean isCancelled;

    SilentCall(boolean isCancelled) {
      this.isCancelled = isCancelled;
    }

    @Override
    public boolean isCancelled() {
      return isCancelled;
    }

    @Override
    public boolean isReady() {
      return true;
    }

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

    @Override
    public void onNext(Object value) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  private static Thread threadOfTask(UnaryResponder responder) throws Exception {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    responder.onNetwork(() -> thread.complete(Thread.currentThread()));
    return thread.get();
  }
}

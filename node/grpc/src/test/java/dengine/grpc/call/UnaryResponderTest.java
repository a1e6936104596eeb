package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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

  private static Thread threadOfTask(UnaryResponder responder) throws Exception {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    responder.onNetwork(() -> thread.complete(Thread.currentThread()));
    return thread.get();
  }
}

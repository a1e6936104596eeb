package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LoopCallsTest {

  private final EventExecutor loop = new DefaultEventExecutor();
  private final List<String> order = Collections.synchronizedList(new ArrayList<>());

  @AfterEach
  void close() {
    var unused = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  @Test
  void requestsReadInOnePassStartBehindIt() throws Exception {
    loop.submit(
            () -> {
              LoopCalls calls = LoopCalls.ofThisThread(loop);
              for (String key : List.of("a", "b", "c")) {
                order.add("read " + key);
                calls.start(() -> order.add("start " + key));
              }
            })
        .get();
    loop.submit(() -> {}).get();

    assertThat(order)
        .containsExactly("read a", "read b", "read c", "start a", "start b", "start c");
  }

  @Test
  void everyResponseIsSentOnTheLoopThatReadItsRequest() throws Exception {
    LoopCalls calls = loop.submit(() -> LoopCalls.ofThisThread(loop)).get();
    int number = 20_000;
    CountDownLatch responded = new CountDownLatch(2 * number);
    Runnable response =
        () -> {
          if (loop.inEventLoop()) {
            responded.countDown();
          }
        };
    Runnable engine =
        () -> {
          for (int i = 0; i < number; i++) {
            calls.respond(response);
          }
        };

    Thread other = Thread.ofPlatform().start(engine);
    engine.run();
    other.join();

    assertThat(responded.await(50, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void otherThreadsHaveNoSuchCalls() {
    assertThat(LoopCalls.ofThisThread(loop)).isNull();
    assertThat(LoopCalls.ofThisThread(Runnable::run)).isNull();
  }
}

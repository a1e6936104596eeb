package dengine.api.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class TaskTimerTest {
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private final TaskTimer timer = new TaskTimer(1, 1_000_000, this::newThread);
  private final List<String> ran = new CopyOnWriteArrayList<>();

  @Test
  void shutdownRunsOnlyTheTasksThatAreDueInTheirOrder() throws Exception {
    var gate = new CompletableFuture<Void>();
    var unused = timer.schedule(gate::join, 0);
    unused = schedule("distant", Long.MAX_VALUE);
    unused = schedule("first", 0);
    schedule("cancelled", 0).cancel(false);
    unused = schedule("second", -1);

    timer.shutdown();
    unused = schedule("late", 0);
    gate.completeExceptionally(new IllegalStateException("a failed task stops no other"));

    assertThat(timer.awaitTermination(Long.MAX_VALUE)).isTrue();
    assertThat(ran).containsExactly("first", "second");
  }

  @Test
  void threadEndsWithItsLastTaskAndTheNextTaskGetsANewOne() throws Exception {
    schedule("cancelled", Long.MAX_VALUE).cancel(false);
    threads.get(0).join();

    schedule("next", 3_000_000).get();

    assertThat(ran).containsExactly("next");
    assertThat(threads).hasSize(2);
  }

  private Future<?> schedule(String name, long nanos) {
    return timer.schedule(() -> ran.add(name), nanos);
  }

  private Thread newThread(Runnable work) {
    var thread = new Thread(work);
    threads.add(thread);
    return thread;
  }
}

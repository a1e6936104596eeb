package dengine.grpc.peer;

import dengine.fixtures.interleaving.ModelEventLoop;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.grpc.call.EventLoopTask;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Lets a model checker interleave threads that request a task and the event loop that runs it.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedEventLoopTaskTest {

  private static final int INVOCATIONS = ModelThreads.invocations(1_000);

  @Test
  void everyRequestIsFollowedByARun() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelThreads threads = new ModelThreads();
          Queue<Integer> queue = new ConcurrentLinkedQueue<>();
          AtomicInteger fetched = new AtomicInteger();
          EventLoopTask task = new EventLoopTask(threads, () -> fetched.addAndGet(drain(queue)));
          ModelThreads.share(task, queue, fetched);
          Runnable sender =
              () -> {
                queue.add(1);
                task.request();
              };
          ModelThreads.run(threads, sender, sender);
          if (fetched.get() != 2) {
            throw new AssertionError(fetched + " of 2");
          }
        });
  }

  @Test
  void aRequestToALoopThatEndsDoesNotFail() {
    Lincheck.runConcurrentTest(
        20,
        () -> {
          ModelThreads threads = new ModelThreads();
          ModelEventLoop loop = new ModelEventLoop(threads);
          EventLoopTask task = new EventLoopTask(loop, () -> {});
          ModelThreads.share(task, loop);
          ModelThreads.run(threads, task::request, loop::shutdown);
        });
  }

  private static int drain(Queue<Integer> queue) {
    int drained = 0;
    while (queue.poll() != null) {
      drained++;
    }
    return drained;
  }
}

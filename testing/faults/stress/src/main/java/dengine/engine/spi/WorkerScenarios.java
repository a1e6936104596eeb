package dengine.engine.spi;

import static dengine.stress.Actors.race;
import static dengine.stress.Actors.require;

import dengine.engine.event.SerialExecutor;
import dengine.stress.Actors.Actor;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/// Fray's scenarios for the threads of a node.
@NullMarked
public final class WorkerScenarios {
  private WorkerScenarios() {}

  /// Two workers give up their threads whenever they are idle, and get new ones from one starter.
  public static void worker() throws InterruptedException {
    var execution = new ThreadedExecution(0, Thread::start);
    race(() -> useWorker(execution), () -> useWorker(execution));
  }

  private static void useWorker(Execution execution) throws InterruptedException {
    var requested = new AtomicInteger();
    var rounds = new AtomicInteger();
    var served = new Semaphore(0);
    var worker =
        execution.workerOnDemand(
            "worker",
            Clock.SYSTEM,
            () -> {
              require(rounds.incrementAndGet() == 1, "two rounds overlap");
              served.release(requested.getAndSet(0));
              rounds.decrementAndGet();
              return Long.MAX_VALUE;
            });
    worker.start();
    for (int i = 0; i < 2; i++) {
      requested.incrementAndGet();
      worker.wake();
      served.acquire();
    }
    requested.incrementAndGet();
    worker.wake();
    worker.close();
    require(requested.get() == 0 && rounds.get() == 0, "close() did not await a last round");
  }

  /// Tasks arrive while the only thread of a pool is ending.
  public static void pool() throws InterruptedException {
    var pool = new ElasticPool("pool", 1, 0, false);
    pool.keepIdleThreads(false);
    Actor caller =
        () -> {
          var done = new CountDownLatch(1);
          pool.execute(done::countDown);
          done.await();
        };
    race(caller, caller, caller);
  }

  /// Events arrive while a turn of the event loop is ending.
  public static void eventLoop() throws InterruptedException {
    var loop =
        new SerialExecutor<CountDownLatch>(
            turn -> new Thread(turn).start(),
            2,
            events -> events.forEach(CountDownLatch::countDown));
    Actor deferring =
        () -> loop.submitDeferrable(new CountDownLatch(1), true, new AtomicInteger(3));
    for (int i = 0; i < 4; i++) {
      race(deferring, () -> submit(loop, true));
    }
    race(deferring, () -> submit(loop, true), () -> submit(loop, false));
  }

  private static void submit(SerialExecutor<CountDownLatch> loop, boolean mayRunHere)
      throws InterruptedException {
    var handled = new CountDownLatch(1);
    loop.submit(handled, mayRunHere);
    handled.await();
  }
}

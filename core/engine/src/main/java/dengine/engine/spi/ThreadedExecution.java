package dengine.engine.spi;

import java.util.List;
import java.util.concurrent.locks.LockSupport;

/// The [Execution] that runs a node on platform threads.
final class ThreadedExecution implements Execution {

  private static final int CPUS = Runtime.getRuntime().availableProcessors();
  private static final int SPARES = 8;

  // Shared by all nodes of the process.
  private final ElasticPool tasks = new ElasticPool("dengine-task", CPUS, SPARES, false);
  private final ElasticPool blocking = new ElasticPool("dengine-blocking", 16, 0, false);

  /// Few threads, because results arrive in batches and most callbacks are very short.
  private final ElasticPool callbacks =
      new ElasticPool("dengine-callback", Math.ceilDiv(CPUS, 2), SPARES, true);

  /// Every running node has workers. Guarded by this object's lock.
  private int runningWorkers;

  /// Lets the pools' threads end with the last node.
  private synchronized void countWorker(int change) {
    runningWorkers += change;
    List.of(tasks, blocking, callbacks).forEach(pool -> pool.keepIdleThreads(runningWorkers > 0));
  }

  @Override
  public void execute(Runnable task) {
    tasks.execute(task);
  }

  @Override
  public void executeBlocking(Runnable task) {
    blocking.execute(task);
  }

  @Override
  public void executeCallback(Runnable task) {
    callbacks.execute(task);
  }

  @Override
  public Worker worker(String name, Clock clock, Round round) {
    return new ThreadedWorker(name, clock, round);
  }

  /// On a thread of its own that no other code knows, and so none can interrupt: it closes files.
  @Override
  public void runLast(String name, Clock clock, Round end) {
    Thread.ofPlatform()
        .name(name)
        .start(
            () -> {
              for (long due = end.run(); due != Round.DONE; due = end.run()) {
                LockSupport.parkNanos(end, due - clock.nanoTime());
              }
            });
  }

  /// No wake-up is lost: a caller first adds the work and then wakes the worker; the worker clears
  /// `woken` before each round, and checks it before it sleeps.
  private final class ThreadedWorker implements Worker {
    private final Clock clock;
    private final Round round;
    private final Thread thread;
    private volatile boolean woken;
    private volatile boolean asleep;
    private volatile boolean closed;

    ThreadedWorker(String name, Clock clock, Round round) {
      this.clock = clock;
      this.round = round;
      this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
    }

    @Override
    public void start() {
      thread.start();
    }

    @Override
    public void wake() {
      if (!woken) {
        woken = true;
        if (asleep) {
          LockSupport.unpark(thread);
        }
      }
    }

    @Override
    public void close() {
      closed = true;
      LockSupport.unpark(thread);
      boolean interrupted = false;
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          interrupted = true; // wait on: the last round must end first
        }
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }

    private void run() {
      countWorker(1);
      try {
        while (!closed) {
          woken = false;
          long due = round.run();
          asleep = true;
          sleep(due);
          asleep = false;
        }
        round.run();
      } finally {
        countWorker(-1);
      }
    }

    private void sleep(long due) {
      while (!woken && !closed) {
        if (due == Long.MAX_VALUE) {
          LockSupport.park(this);
        } else {
          long wait = due - clock.nanoTime();
          if (wait <= 0) {
            return;
          }
          LockSupport.parkNanos(this, wait);
        }
      }
    }
  }
}

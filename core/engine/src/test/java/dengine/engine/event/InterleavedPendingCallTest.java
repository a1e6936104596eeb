package dengine.engine.event;

import dengine.engine.NodeException;
import dengine.fixtures.interleaving.ModelThreads;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker interleaves a caller with threads that complete its call. In the checker every
/// parked thread wakes spuriously, so only [PendingCallTest] finds an outcome that the caller
/// misses.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedPendingCallTest {

  private static final int INVOCATIONS = ModelThreads.invocations(1_000);

  @Test
  void aWaitingCallerGetsTheOutcomeThatAllThreadsSee() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          PendingCall.Write call = new PendingCall.Write(new byte[0], 0, null, new AtomicLong(), 0);
          Object[] got = new Object[1];
          ModelThreads.share(call);
          ModelThreads.run(
              new ModelThreads(),
              () -> got[0] = outcome(call),
              () -> call.succeed("done"),
              () -> call.fail(call.expired()));
          require(call.isDone() && got[0] != null && got[0].equals(outcome(call)), got[0]);
        });
  }

  @Test
  void theCallbackRunsOnce() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          AtomicInteger successes = new AtomicInteger();
          AtomicInteger failures = new AtomicInteger();
          PendingCall.Read call =
              new PendingCall.Read(
                  0,
                  (unused, failure) -> (failure == null ? successes : failures).incrementAndGet());
          ModelThreads.share(call);
          ModelThreads.run(
              new ModelThreads(),
              () -> call.succeed(null),
              () -> call.fail(call.expired()),
              () -> call.fail(call.interrupted()));
          require(successes.get() + failures.get() == 1, successes);
        });
  }

  @Test
  void anInterruptEndsTheWaitForACallWithoutOutcome() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          PendingCall.Read call = new PendingCall.Read(0, null);
          Object[] got = new Object[1];
          boolean[] stillInterrupted = new boolean[1];
          Thread caller =
              new Thread(
                  () -> {
                    got[0] = outcome(call);
                    stillInterrupted[0] = Thread.currentThread().isInterrupted();
                  });
          caller.start();
          caller.interrupt();
          try {
            caller.join();
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
          require(got[0] instanceof NodeException.DeadlinePassed, got[0]);
          require(stillInterrupted[0], "the interrupt was swallowed");
        });
  }

  private static Object outcome(PendingCall pendingCall) {
    try {
      return pendingCall.await();
    } catch (NodeException failure) {
      return failure;
    }
  }

  private static void require(boolean condition, Object seen) {
    if (!condition) {
      throw new AssertionError(seen);
    }
  }
}

package dengine.client.connection;

import dengine.api.ClosedException;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.proto.v1.Command;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker runs callers, the thread that closes the client, and its loop in many different
/// orders.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedDispatcherTest {

  private static final int INVOCATIONS = ModelThreads.invocations(50);
  private static final ClientCommand<String> READ =
      new ClientCommand<>(ClientCommand.Kind.ANY_READ, Command.getDefaultInstance(), reply -> "");

  @Test
  void everyCallEndsWhenTheClientIsClosedWhicheverSideFindsIt() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelLoop loop = new ModelLoop();
          CallDispatcher dispatcher = new CallDispatcher(List.of(), ClientOptions.DEFAULT, loop);
          Caller caller = new Caller(dispatcher);
          Caller late = new Caller(dispatcher);
          ModelThreads.share(dispatcher, caller);
          // On the loop: elsewhere it would wait, in real time, for a step of the model.
          ModelThreads.run(loop.threads, caller, () -> loop.execute(dispatcher::close));
          late.run();
          require(
              caller.ended(ClosedException.class)
                  && late.ended(ClosedException.class)
                  && dispatcher.pending() == 0,
              dispatcher.pending());
        });
  }

  /// Makes two calls.
  private static final class Caller implements Runnable {
    private final CallDispatcher dispatcher;
    private CompletableFuture<String> one;
    private CompletableFuture<String> two;

    Caller(CallDispatcher dispatcher) {
      this.dispatcher = dispatcher;
    }

    @Override
    public void run() {
      one = dispatcher.submit(READ, Duration.ofSeconds(1));
      two = dispatcher.submit(READ, Duration.ofSeconds(1));
    }

    boolean ended(Class<? extends Exception> how) {
      return how.isInstance(outcome(one)) && how.isInstance(outcome(two));
    }
  }

  private static Object outcome(CompletableFuture<String> call) {
    return call.handle((value, failure) -> (Object) failure).getNow("none");
  }

  private static void require(boolean condition, Object seen) {
    if (!condition) {
      throw new AssertionError(seen);
    }
  }
}

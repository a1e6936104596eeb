package dengine.cli.context;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/// Graceful shutdown: when the process gets SIGTERM or Ctrl-C, an action finishes the command's
/// work, and the exit code is 0, because the user wanted the command to end.
public final class SignalHandling {

  private enum State {
    RUNNING,
    SIGNALED,
    COMPLETED
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.RUNNING);

  private SignalHandling() {}

  /// Runs this action when the process gets a signal to end.
  public static SignalHandling onSignal(Runnable action) {
    return onSignal(ExitCode.OK, action);
  }

  private static SignalHandling onSignal(int code, Runnable action) {
    SignalHandling signals = new SignalHandling();
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> signals.finish(code, action), "dengine-shutdown"));
    return signals;
  }

  /// Runs something that prints continuously, and flushes its output if a signal ends it.
  public static <T> T flushing(CommandContext context, Supplier<T> work) {
    SignalHandling signals = onSignal(context.out()::flush);
    try {
      return work.get();
    } finally {
      signals.completed();
    }
  }

  /// Runs something that a signal interrupts. The process then ends when it has returned, however
  /// long that takes: it may have to give something back.
  ///
  /// @param code of the process after a signal
  public static <T> T interrupting(int code, Supplier<T> work) {
    Thread working = Thread.currentThread();
    CountDownLatch over = new CountDownLatch(1);
    SignalHandling signals =
        onSignal(
            code,
            () -> {
              working.interrupt();
              await(over);
            });
    try {
      return work.get();
    } finally {
      signals.completed();
      over.countDown();
    }
  }

  private static void await(CountDownLatch over) {
    try {
      over.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// The command has completed without a signal, so the process ends with the command's own exit
  /// code. Has no effect after a signal.
  public void completed() {
    state.compareAndSet(State.RUNNING, State.COMPLETED);
  }

  private void finish(int code, Runnable action) {
    if (state.compareAndSet(State.RUNNING, State.SIGNALED)) {
      action.run();
      TemporaryFile.deleteAll();
      // Otherwise the exit code would be 128 + the signal's number, which supervisors treat as a
      // failure.
      Runtime.getRuntime().halt(code);
    }
  }
}

package dengine.machine.log;

import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// The one policy for what an application's callbacks throw. It fails only the call, the comparison
/// or the snapshot for which the callback ran, unless it is an error of the JVM.
public final class Callbacks {

  private Callbacks() {}

  /// An error of the JVM says nothing about the call, and may not recur on other nodes, so it stops
  /// the node. A stack overflow is usually caused by the call.
  public static void requireSurvivable(Throwable thrown) {
    if (isFatal(thrown)) {
      throw (Error) thrown;
    }
  }

  /// Logs which command stops the node.
  public static void logFatal(Throwable thrown, FailureLog log, Supplier<String> command) {
    log.report(
        "command-stops-node",
        () -> command.get() + " detail=\"see 'A command stops the nodes' in the manual\"",
        thrown);
  }

  private static boolean isFatal(Throwable thrown) {
    return thrown instanceof LinkageError
        || (thrown instanceof VirtualMachineError && !(thrown instanceof StackOverflowError));
  }

  /// Calls a digest. If that throws, the state is not compared.
  public static OptionalLong digest(Supplier<OptionalLong> digest, FailureLog log) {
    try {
      return Objects.requireNonNull(digest.get(), "the digest returned null");
    } catch (Throwable bug) {
      requireSurvivable(bug);
      log.report("digest-failed", () -> "detail=\"the state is not compared\"", bug);
      return OptionalLong.empty();
    }
  }
}

package support;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Runs the named programs in this JVM, each with an empty directory as its only argument. It
/// writes `passed` or a stack trace to `NAME.result`.
///
/// This package may use only the API of release 0.1.0.
public final class Runner {

  /// Programs spend much of their time waiting for elections and timeouts.
  private static final int THREADS = 3;

  private Runner() {}

  public static void main(String[] names) {
    try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      for (String name : names) {
        threads.submit(() -> Files.writeString(Path.of(name + ".result"), run(name)));
      }
    }
    // A program that failed may have left threads behind.
    System.exit(0);
  }

  private static String run(String name) throws IOException {
    String[] arguments = {Files.createDirectory(Path.of(name)).toAbsolutePath().toString()};
    try {
      Class.forName(name).getMethod("main", String[].class).invoke(null, (Object) arguments);
      return "passed";
    } catch (ReflectiveOperationException | LinkageError failure) {
      Throwable cause = failure.getCause() == null ? failure : failure.getCause();
      StringWriter trace = new StringWriter();
      cause.printStackTrace(new PrintWriter(trace));
      return trace.toString();
    }
  }
}

package dengine.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/// The embedded node cannot start because of its data, its JVM or the application's code. No
/// property is the cause, so the report names none.
final class NodeStartException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  NodeStartException(RuntimeException cause) {
    super(messageOf(cause), cause);
  }

  /// A wrapper without a message of its own would add the class name of its cause.
  private static String messageOf(RuntimeException failure) {
    return String.valueOf(
        failure.getCause() instanceof IOException wrapped
                && wrapped.toString().equals(failure.getMessage())
            ? wrapped.getMessage()
            : failure.getMessage());
  }

  /// Reports the message instead of a stack trace.
  static final class Analyzer extends AbstractFailureAnalyzer<NodeStartException> {

    @Override
    protected FailureAnalysis analyze(Throwable root, NodeStartException failure) {
      // Unlike the other causes, an I/O error does not say what to do.
      String advice =
          failure.getCause() instanceof UncheckedIOException
              ? " If a newer release wrote the node's data, start that release again."
              : "";
      return new FailureAnalysis(failure.getMessage(), "Fix the problem above." + advice, failure);
    }
  }
}

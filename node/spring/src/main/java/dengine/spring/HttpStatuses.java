package dengine.spring;

import dengine.api.CompactedException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyReusedException;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.QuotaExceededException;
import dengine.api.RateLimitedException;
import dengine.api.ResultUnavailableException;
import dengine.api.service.CommandRejectedException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;

/// Chooses the HTTP status for an exception that the application has not handled. Each status means
/// the same as in the node's own HTTP API. Thread-safe.
final class HttpStatuses {

  /// It has no text, because the messages of exceptions name tables, keys and addresses.
  record Response(int status, Map<String, String> headers) {}

  /// The messages of a node whose release lacks a request or a service. They have no code of their
  /// own, and they must be recognized when an earlier release of d-engine sends them.
  private static final Pattern OLDER_RELEASE =
      Pattern.compile(
          "not a (command|query) of the service |this node has no service with "
              + "|the leader, node \\d+, does not run the service ");

  private final ThrottledLog log = new ThrottledLog(HttpStatuses.class);

  /// Empty for an exception that is not d-engine's, or that indicates a bug. A failure of the
  /// cluster is logged here, because Spring no longer does that once it has a status. So is an
  /// invalid request, which may be the application's mistake.
  Optional<Response> respondTo(Throwable thrown) {
    Throwable failure = unwrap(thrown);
    if (failure instanceof CommandRejectedException) {
      return Optional.of(new Response(409, Map.of()));
    }
    // A denial is about the application's own credentials, which no caller can fix by retrying.
    if (!(failure instanceof DEngineException known)
        || failure instanceof PermissionDeniedException) {
      return Optional.empty();
    }
    int status = statusOf(known);
    if (status == 400 || status >= 500) {
      log.warn("event=request-failed status=" + status, known);
    }
    return Optional.of(new Response(status, status == 503 ? retryAdvice(known) : Map.of()));
  }

  /// Any other wrapper is the application's decision about what the failure means.
  private static Throwable unwrap(Throwable thrown) {
    boolean isFromFuture =
        thrown instanceof CompletionException || thrown instanceof ExecutionException;
    Throwable cause = thrown.getCause();
    return isFromFuture && cause != null ? cause : thrown;
  }

  private static int statusOf(DEngineException failure) {
    if (failure instanceof InvalidRequestException) {
      return OLDER_RELEASE.matcher(String.valueOf(failure.getMessage())).lookingAt() ? 503 : 400;
    }
    if (failure instanceof KeyReusedException) {
      return 422;
    }
    if (failure instanceof ResultUnavailableException || failure instanceof CompactedException) {
      return 410;
    }
    return failure instanceof OutcomeUnknownException ? 504 : 503;
  }

  private static Map<String, String> retryAdvice(DEngineException failure) {
    if (failure instanceof QuotaExceededException) {
      return Map.of();
    }
    long millis = failure instanceof RateLimitedException limit ? limit.retryAfter().toMillis() : 0;
    return Map.of("Retry-After", Long.toString(Math.max(1, (millis + 999) / 1000)));
  }
}

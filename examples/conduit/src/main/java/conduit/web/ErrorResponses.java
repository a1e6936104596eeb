package conduit.web;

import conduit.service.Rejection;
import dengine.api.ClosedException;
import dengine.api.DEngineException;
import dengine.api.EngineStoppedException;
import dengine.api.OutcomeUnknownException;
import dengine.api.RejectedException;
import dengine.api.service.CommandRejectedException;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.security.core.AuthenticationException;
import org.springframework.security.oauth2.core.OAuth2AuthenticationException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;

/// Turns expected failures into the API's error format. Any other exception is a bug, for which
/// Spring logs the stack trace and responds with status 500.
@RestControllerAdvice
final class ErrorResponses {

  private static final Logger LOG = LoggerFactory.getLogger(ErrorResponses.class);

  /// As in `{"errors": {"title": ["can't be blank"]}}`.
  record Errors(Map<String, List<String>> errors) {}

  @ExceptionHandler
  ResponseEntity<Errors> rejected(CommandRejectedException rejected) {
    HttpStatus status =
        switch (Rejection.reasonOf(rejected).orElseThrow(() -> rejected)) {
          case INVALID -> HttpStatus.UNPROCESSABLE_CONTENT;
          case TAKEN -> HttpStatus.CONFLICT;
          case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED;
          case FORBIDDEN -> HttpStatus.FORBIDDEN;
          case NOT_FOUND -> HttpStatus.NOT_FOUND;
        };
    return error(status, Rejection.subjectOf(rejected), rejected.getMessage());
  }

  /// The request had no effect, for example because there is no leader or the cluster is full.
  @ExceptionHandler({RejectedException.class, ClosedException.class, EngineStoppedException.class})
  ResponseEntity<Errors> unavailable(DEngineException rejected) {
    LOG.warn("The cluster rejected a request: {}", rejected.getMessage());
    return error(HttpStatus.SERVICE_UNAVAILABLE, "request", "had no effect; try again later");
  }

  /// The client has already retried until its deadline. Repeating the request could apply it twice.
  @ExceptionHandler
  ResponseEntity<Errors> unknown(OutcomeUnknownException unknown) {
    LOG.warn("The outcome of a command is unknown: {}", unknown.getMessage());
    return error(HttpStatus.GATEWAY_TIMEOUT, "request", "may have taken effect; check first");
  }

  @ExceptionHandler
  ResponseEntity<Errors> unauthenticated(AuthenticationException failure) {
    String problem = failure instanceof OAuth2AuthenticationException ? "is invalid" : "is missing";
    return error(HttpStatus.UNAUTHORIZED, "token", problem);
  }

  @ExceptionHandler(HttpMessageNotReadableException.class)
  ResponseEntity<Errors> unreadable() {
    return error(HttpStatus.UNPROCESSABLE_CONTENT, "request", "is malformed or too large");
  }

  @ExceptionHandler
  ResponseEntity<Errors> notANumber(MethodArgumentTypeMismatchException mismatch) {
    return error(HttpStatus.UNPROCESSABLE_CONTENT, mismatch.getName(), "is not a valid integer");
  }

  @ExceptionHandler(Passwords.BusyException.class)
  ResponseEntity<Errors> busy() {
    return error(HttpStatus.TOO_MANY_REQUESTS, "request", "had no effect; try again later");
  }

  private static ResponseEntity<Errors> error(HttpStatus status, String subject, String problem) {
    return ResponseEntity.status(status)
        .contentType(MediaType.APPLICATION_JSON)
        .body(new Errors(Map.of(subject, List.of(problem))));
  }
}

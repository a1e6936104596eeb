package conduit.service;

import static java.util.Objects.requireNonNull;

import dengine.api.service.CommandRejectedException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/// The expected reasons for rejecting a request. They travel as the code of a
/// [CommandRejectedException], so they reach a caller on any node.
public enum Rejection {
  INVALID,
  TAKEN,
  UNAUTHENTICATED,
  FORBIDDEN,
  NOT_FOUND;

  private static final String SUBJECT = "subject";

  /// The reason that was passed to [#of], unless the exception has another origin.
  public static Optional<Rejection> reasonOf(CommandRejectedException rejected) {
    String code = rejected.code().orElse("");
    return Arrays.stream(values()).filter(reason -> reason.name().equals(code)).findFirst();
  }

  /// The field or the resource that the exception's message is about.
  public static String subjectOf(CommandRejectedException rejected) {
    return requireNonNull(rejected.details().get(SUBJECT));
  }

  /// An exception to throw, as in `INVALID.of("title", "can't be blank")`.
  public CommandRejectedException of(String subject, String problem) {
    return new CommandRejectedException(problem, name(), Map.of(SUBJECT, subject));
  }
}

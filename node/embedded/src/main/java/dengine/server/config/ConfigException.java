package dengine.server.config;

import java.util.List;

/// The configuration is invalid, and nothing was started. The message has one line per problem with
/// its location (`file:line:column`, or the variable), the key, its value, and what is permitted.
public final class ConfigException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private final transient List<String> problems;

  /// Creates an exception whose message lists the problems.
  ///
  /// @param problems at least one line, each self-contained
  public ConfigException(List<String> problems) {
    super(String.join(System.lineSeparator(), problems));
    this.problems = List.copyOf(problems);
  }

  /// One line per problem.
  public List<String> problems() {
    return problems;
  }
}

package dengine.server.config;

import java.util.List;

/// The configuration is invalid, and nothing was started. The message has one line per problem with
/// its location (`file:line:column`, or the variable), the key, its value, and what is permitted.
public final class ConfigException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private final transient List<String> problems;
  private final transient List<ConfigProblem> details;

  /// Creates an exception whose message lists the problems.
  ///
  /// @param problems at least one line, each self-contained
  public ConfigException(List<String> problems) {
    this(problems, problems.stream().map(ConfigProblem::withoutSource).toList());
  }

  private ConfigException(List<String> problems, List<ConfigProblem> details) {
    super(String.join(System.lineSeparator(), problems));
    this.problems = List.copyOf(problems);
    this.details = List.copyOf(details);
  }

  /// Creates an exception that also knows the settings which its problems concern.
  ///
  /// @param details at least one problem
  public static ConfigException of(List<ConfigProblem> details) {
    return new ConfigException(details.stream().map(ConfigProblem::message).toList(), details);
  }

  /// The same problems as [#problems], each with the setting that it concerns, if known.
  public List<ConfigProblem> details() {
    return details;
  }

  /// One line per problem.
  public List<String> problems() {
    return problems;
  }
}

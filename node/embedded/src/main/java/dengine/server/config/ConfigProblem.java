package dengine.server.config;

import java.util.Optional;

/// One reason for a [ConfigException], for a program that reports it in its own terms.
///
/// @param message the line in [ConfigException#problems]
/// @param source the rejected setting; empty if the problem was found while reading a file, or if
///     the exception was created from messages alone
public record ConfigProblem(String message, Optional<Source> source) {

  /// A setting, and where its value comes from.
  ///
  /// @param origin where the value was set
  /// @param key the setting's name with dots, which may be misspelled
  public record Source(Origin origin, String key) {}

  /// A problem with one setting.
  public static ConfigProblem of(Origin origin, String key, String message) {
    return new ConfigProblem(message, Optional.of(new Source(origin, key)));
  }

  static ConfigProblem withoutSource(String message) {
    return new ConfigProblem(message, Optional.empty());
  }
}

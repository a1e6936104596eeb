package dengine.cli.output;

/// The format of results.
public enum OutputFormat {
  /// A table for people.
  TABLE,
  /// One JSON value for programs.
  JSON,
  /// The bare value for shell scripts.
  VALUE
}

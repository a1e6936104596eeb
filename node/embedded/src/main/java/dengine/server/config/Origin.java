package dengine.server.config;

/// The source of a setting's value. Later variants override earlier ones.
public sealed interface Origin {

  /// The built-in default.
  record BuiltIn() implements Origin {
    @Override
    public String toString() {
      return "default";
    }
  }

  /// A place in a configuration file; line and column count from 1.
  record InFile(String file, int line, int column) implements Origin {
    @Override
    public String toString() {
      return file + ":" + line + ":" + column;
    }
  }

  /// An environment variable.
  record InEnvironment(String variable) implements Origin {
    @Override
    public String toString() {
      return "environment variable " + variable;
    }
  }

  /// The application that starts the server, or a command-line option.
  record InProgram(String what) implements Origin {
    @Override
    public String toString() {
      return what;
    }
  }
}

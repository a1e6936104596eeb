package dengine.examples;

import dengine.fixtures.process.Launcher;
import java.nio.file.Path;
import java.util.List;

/// Runs example programs as users do, each in its own process.
public final class Programs {

  /// The same options as in `examples/run`.
  private static final Path LOGGING = Path.of("logging.properties");

  private Programs() {}

  /// Runs a program to its end, which must be exit code 0.
  ///
  /// @param directory working directory
  /// @return its standard output
  public static String run(Path directory, String program, List<String> arguments) {
    List<String> options =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-Djava.util.logging.config.file=" + LOGGING.toAbsolutePath());
    return Launcher.java(options, program, arguments.toArray(String[]::new))
        .directory(directory)
        .run()
        .requireSuccess()
        .output();
  }
}

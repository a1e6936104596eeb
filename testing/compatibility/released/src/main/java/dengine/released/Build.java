package dengine.released;

import dengine.released.support.Workspace;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The libraries and the `dengine` command of one version.
record Build(String classPath, Path launcher) {

  /// Only the archives of HTTP sessions need these. With them, Spring Boot would take every program
  /// for a web application.
  private static final String WEB_LIBRARIES = "(spring-web|spring-session|jakarta\\.servlet)-.*";

  /// The build that this tool belongs to.
  static Build current() {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(jar -> !Path.of(jar).getFileName().toString().matches(WEB_LIBRARIES))
            .collect(Collectors.joining(File.pathSeparator));
    return new Build(classPath, Workspace.LAUNCHER);
  }

  /// A directory that `build-release` has printed. It lacks Spring, which an application supplies.
  static Build in(Path home) throws IOException {
    List<String> jars = new ArrayList<>();
    Path lib = home.resolve("lib").toAbsolutePath();
    Release.namesIn(lib).forEach(jar -> jars.add(lib.resolve(jar).toString()));
    for (String jar : current().classPath().split(File.pathSeparator, -1)) {
      if (Path.of(jar).getFileName().toString().matches("(spring-|jakarta\\.annotation).*")) {
        jars.add(jar);
      }
    }
    return new Build(
        String.join(File.pathSeparator, jars), home.resolve("bin/dengine").toAbsolutePath());
  }
}

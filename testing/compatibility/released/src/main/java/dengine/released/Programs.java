package dengine.released;

import static java.util.stream.Collectors.joining;

import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import dengine.released.support.Workspace;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/// Compiled programs from `src/programs/java`.
///
/// @param classes the directory with their class files
/// @param names their main classes
record Programs(Path classes, List<String> names) {

  private static final Path SOURCES = Release.MODULE.resolve("src/programs/java");

  /// Starts the comment of a line that was changed to follow the changelog.
  private static final String UPGRADE_STEP = "// Upgrade step: ";

  private static final Duration TIMEOUT = Duration.ofMinutes(14);

  /// More than a program needs for its servers.
  private static final int PORTS_PER_PROGRAM = 4;

  /// The source files of all programs, by whether an upgrade step has been applied to them.
  static Map<Boolean, List<Path>> sourcesByUpgradeStep() throws IOException {
    Map<Boolean, List<Path>> sources = new HashMap<>();
    for (String directory : Release.namesIn(SOURCES)) {
      if (!directory.equals("support")) {
        for (String name : Release.namesIn(SOURCES.resolve(directory))) {
          Path source = SOURCES.resolve(directory).resolve(name);
          boolean upgraded = Files.readString(source).contains(UPGRADE_STEP);
          sources.computeIfAbsent(upgraded, _ -> new ArrayList<>()).add(source);
        }
      }
    }
    return sources;
  }

  static Programs compile(List<Path> sources, Build build, Path classes) {
    List<String> names = new ArrayList<>();
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-encoding", "UTF-8"));
    arguments.addAll(List.of("-cp", build.classPath(), "-d", classes.toString()));
    arguments.addAll(List.of("-sourcepath", SOURCES.toString()));
    arguments.add(SOURCES.resolve("support/Runner.java").toString());
    for (Path source : sources) {
      arguments.add(source.toString());
      names.add(
          SOURCES
              .relativize(source)
              .toString()
              .replace(".java", "")
              .replace(File.separatorChar, '.'));
    }
    StringWriter messages = new StringWriter();
    PrintWriter out = new PrintWriter(messages, true);
    ToolProvider javac =
        ToolProvider.findFirst("javac")
            .orElseThrow(() -> new IllegalStateException("this Java has no compiler; use a JDK"));
    if (javac.run(out, out, arguments.toArray(String[]::new)) != 0) {
      throw new IllegalStateException("the programs do not compile:\n" + messages);
    }
    return new Programs(classes, names);
  }

  /// Runs all programs in one JVM, and returns the stack trace of each that failed.
  List<String> run(Build build, Workspace workspace) throws IOException {
    String addresses =
        Stream.generate(TestPorts::address)
            .limit((long) names.size() * PORTS_PER_PROGRAM)
            .collect(joining(","));
    String classPath = classes + File.pathSeparator + build.classPath();
    Path argumentFile =
        Files.writeString(workspace.path("java.args"), "-cp \"" + classPath + "\" support.Runner");
    List<String> options = new ArrayList<>(Workspace.SAFE_COMPILER);
    options.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Xmx1g",
            "-Ddengine.test.insecurePasswordHashing=true",
            "-Dorg.springframework.boot.logging.LoggingSystem=none",
            "-Dprograms.launcher=" + build.launcher(),
            "-Dprograms.addresses=" + addresses,
            "-Dprograms.argumentFile=" + argumentFile,
            "-cp",
            classPath));
    Path log = workspace.path("programs.log");
    Launcher java = Launcher.java(options, "support.Runner", names.toArray(String[]::new));
    try (ChildProcess runner = workspace.isolate(java).logTo(log).start()) {
      runner.exitsWithin(TIMEOUT);
    }
    Path failures = workspace.path("failures");
    if (!Files.exists(failures)) {
      return List.of("the programs did not finish; " + Workspace.tail(log));
    }
    return Stream.of(Files.readString(failures).split("(?m)^(?=\\S+ failed: )"))
        .filter(trace -> !trace.isEmpty())
        .toList();
  }
}

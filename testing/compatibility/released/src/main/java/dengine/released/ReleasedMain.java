package dengine.released;

import dengine.fixtures.process.Launcher;
import dengine.released.archive.Archive;
import dengine.released.archive.Archives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/// The command line of `testing/compatibility/released/run`.
@Command(
    name = "testing/compatibility/released/run",
    description = "Checks this build against earlier releases.",
    synopsisSubcommandLabel = "COMMAND")
public final class ReleasedMain {

  private static final String SURFACE = "surface";

  private final CommandLine parser = new CommandLine(this);

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean help;

  private ReleasedMain() {}

  /// Exits with 0 if all checks passed, 1 if not, and 2 for an invalid command line.
  public static void main(String[] arguments) {
    // SLF4J warns if several threads log while it initializes.
    LoggerFactory.getILoggerFactory();
    System.exit(new ReleasedMain().parser.execute(arguments));
  }

  @Command(
      name = "check",
      description = "Open a release's archives. For the latest one, also compare the surface.")
  int check(
      @Parameters(index = "0", paramLabel = "VERSION") String version,
      @Parameters(index = "1..*", paramLabel = "NAME", description = "Archives, or `surface`.")
          @Nullable List<String> names)
      throws IOException, InterruptedException {
    Release release = release(version);
    Map<String, Checks.Check> all = new TreeMap<>();
    for (Map.Entry<String, Archive> archive : Archives.of(version).entrySet()) {
      Path stored = release.data().resolve(archive.getKey());
      all.put(archive.getKey(), workspace -> archive.getValue().check(stored, workspace));
    }
    if (release.equals(Release.latest())) {
      all.put(SURFACE, workspace -> Surface.ofThisBuild(workspace).missing());
    }
    if (names != null) {
      require(
          all.keySet().containsAll(names),
          "release " + version + " has only " + String.join(", ", all.keySet()));
      all.keySet().retainAll(names);
    }
    Checks checks = new Checks();
    all.forEach((name, check) -> checks.start(version + " " + name, check));
    return checks.finish();
  }

  @Command(
      name = "binaries",
      description =
          "Compile the programs against the latest release. Run those classes on it, and on this"
              + " build. Compile and run those with an upgrade step on this build.")
  int binaries(
      @Parameters(paramLabel = "DIRECTORY", description = "What build-release has printed.")
          Path home)
      throws IOException, InterruptedException {
    require(Files.isDirectory(home.resolve("lib")), home + " is not the output of build-release");
    Build old = Build.in(home);
    Build current = Build.current();
    Checks checks = new Checks();
    Map<Boolean, List<Path>> sources = Programs.sourcesByUpgradeStep();
    Programs unchanged =
        Programs.compile(sources.getOrDefault(false, List.of()), old, checks.path("classes"));
    Programs upgraded =
        Programs.compile(sources.getOrDefault(true, List.of()), current, checks.path("upgraded"));
    checks.start("programs on the release", workspace -> unchanged.run(old, workspace));
    checks.start("programs on this build", workspace -> unchanged.run(current, workspace));
    if (!upgraded.names().isEmpty()) {
      checks.start("programs with an upgrade step", workspace -> upgraded.run(current, workspace));
    }
    return checks.finish();
  }

  @Command(name = "record", description = "Write the archives and the surface of a new release.")
  int record(@Parameters(paramLabel = "VERSION") String version)
      throws IOException, InterruptedException {
    require(version.matches("\\d+\\.\\d+\\.\\d+"), version + " is not a version such as 1.2.0");
    Release release = new Release(version);
    require(!Files.exists(release.data()), release.data() + " exists, and must never change");
    Checks checks = new Checks();
    checks.start(
        "recording " + version,
        workspace -> {
          Surface.ofThisBuild(workspace).record();
          workspace.killServers();
          Launcher git = Launcher.program("git", "rev-parse", "HEAD").directory(Release.MODULE);
          Files.createDirectories(release.data());
          Files.write(release.data().resolve("commit"), git.run().requireSuccess().lines());
          Archives.record(release.data(), workspace.path("archives"));
          return List.of();
        });
    return checks.finish();
  }

  private Release release(String version) throws IOException {
    List<String> versions = Release.all().stream().map(Release::version).toList();
    require(versions.contains(version), "the releases are " + String.join(", ", versions));
    return new Release(version);
  }

  private void require(boolean condition, String problem) {
    if (!condition) {
      throw new ParameterException(parser, problem);
    }
  }
}

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The dependency versions that an application chooses. Maven resolves all others.
///
/// @param versions of single libraries
/// @param boms further BOMs to import, as `group:artifact:version`
/// @param dependencies in addition to those of every application, as `group:artifact[:version]`
/// @param guarded names that may be unresolved, because they are optional
record VersionSet(
    String name,
    Expected expected,
    Map<Library, String> versions,
    List<String> boms,
    List<String> dependencies,
    List<String> guarded) {

  private static final Path MANUAL = Path.of("docs/getting-started.md");

  /// The last gRPC that works with the oldest Netty.
  private static final Map<Library, String> LAST_FOR_OLD_NETTY = Map.of(Library.GRPC, "1.85.0");

  /// Added in OpenTelemetry 1.57.
  private static final String GET_OR_NOOP = "GlobalOpenTelemetry.getOrNoop";

  /// Only an application that calls `CertificateAuthority` adds it.
  private static final String BOUNCY_CASTLE = "CertificateAuthority does not link";

  /// What the check requires of a set.
  enum Expected {
    /// All references of d-engine resolve, and `Tour` succeeds.
    LINKS_AND_RUNS,
    /// `Tour` succeeds. For sets that only combine the versions of others in a new way.
    RUNS,
    /// Nodes and clients fail at startup, and say why.
    REJECTED
  }

  /// A library for which the manual promises a range of versions.
  enum Library {
    GRPC("gRPC", "io.grpc:grpc-bom", "grpc-core", ""),
    NETTY("Netty", "io.netty:netty-bom", "netty-codec-http2", ".Final"),
    PROTOBUF("protobuf", "com.google.protobuf:protobuf-bom", "protobuf-java", ""),
    GSON("Gson", "com.google.code.gson:gson", "gson", ""),
    MICROMETER("Micrometer", "io.micrometer:micrometer-bom", "micrometer-core", ""),
    OPENTELEMETRY("OpenTelemetry", "io.opentelemetry:opentelemetry-bom", "opentelemetry-api", "");

    private final String title;
    private final String managedBy;
    private final String jar;
    private final String suffix;

    Library(String title, String managedBy, String jar, String suffix) {
      this.title = title;
      this.managedBy = managedBy;
      this.jar = jar;
      this.suffix = suffix;
    }
  }

  /// The ends of the manual's ranges, their combinations, and each minor release of Spring Boot.
  static List<VersionSet> promised() throws IOException {
    Map<Library, String> oldest = new EnumMap<>(Library.class);
    Map<Library, String> newest = new EnumMap<>(Library.class);
    String manual = Files.readString(MANUAL);
    for (Library library : Library.values()) {
      Matcher range = Pattern.compile(library.title + " ([\\d.]+) to ([\\d.]*\\d)").matcher(manual);
      if (!range.find()) {
        throw new IllegalStateException(MANUAL + " has no range of versions for " + library.title);
      }
      oldest.put(library, range.group(1) + library.suffix);
      newest.put(library, range.group(2) + library.suffix);
    }
    return List.of(
        plain("default", Expected.RUNS, Map.of()),
        plain("oldest", Expected.LINKS_AND_RUNS, oldest),
        plain("newest", Expected.LINKS_AND_RUNS, newest),
        plain("newest-with-oldest-grpc", Expected.RUNS, mix(newest, Library.GRPC, oldest)),
        plain("newest-with-oldest-protobuf", Expected.RUNS, mix(newest, Library.PROTOBUF, oldest)),
        plain(
            "oldest-with-later-grpc", Expected.RUNS, mix(oldest, Library.GRPC, LAST_FOR_OLD_NETTY)),
        plain("newest-with-oldest-netty", Expected.REJECTED, mix(newest, Library.NETTY, oldest)),
        springBoot("3.5.0", "2025.0.0"),
        springBoot("4.0.0", "2025.1.0"),
        springBoot("4.1.0", "2025.1.0"),
        springBoot("4.2.0", "2026.0.0"));
  }

  /// The entries of the application's dependency management, as `group:artifact:version`.
  List<String> managed() {
    List<String> managed = new ArrayList<>();
    versions.forEach((library, version) -> managed.add(library.managedBy + ":" + version));
    managed.addAll(boms);
    return managed;
  }

  /// Describes each chosen version that Maven did not resolve, which would make the check void.
  List<String> versionsNotApplied(List<Path> libraries) {
    return versions.entrySet().stream()
        .map(chosen -> chosen.getKey().jar + "-" + chosen.getValue() + ".jar")
        .filter(jar -> libraries.stream().noneMatch(library -> library.endsWith(jar)))
        .map(jar -> "the application did not get " + jar)
        .toList();
  }

  private static VersionSet plain(String name, Expected expected, Map<Library, String> versions) {
    // The server brings Micrometer. OpenTelemetry is optional everywhere.
    String telemetry = "io.opentelemetry:opentelemetry-api";
    if (!versions.containsKey(Library.OPENTELEMETRY)) {
      telemetry += ":" + Workspace.property("opentelemetry.version");
    }
    return new VersionSet(
        name,
        expected,
        versions,
        List.of(),
        List.of(telemetry),
        List.of(GET_OR_NOOP, BOUNCY_CASTLE));
  }

  private static VersionSet springBoot(String version, String cloudTrain) {
    // The starter has health indicators for both major versions, which use different packages.
    String otherHealth =
        version.startsWith("3.")
            ? "org.springframework.boot.health."
            : "org.springframework.boot.actuate.";
    return new VersionSet(
        "spring-boot-" + version,
        Expected.LINKS_AND_RUNS,
        Map.of(),
        List.of(
            "org.springframework.boot:spring-boot-dependencies:" + version,
            "org.springframework.cloud:spring-cloud-dependencies:" + cloudTrain),
        List.of(
            "io.dengine:dengine-spring-boot-starter",
            "io.opentelemetry:opentelemetry-api",
            "jakarta.servlet:jakarta.servlet-api",
            "net.javacrumbs.shedlock:shedlock-core:" + Workspace.property("shedlock.version"),
            "org.springframework:spring-webmvc",
            "org.springframework.boot:spring-boot-starter-actuator",
            "org.springframework.cloud:spring-cloud-commons",
            "org.springframework.cloud:spring-cloud-context",
            "org.springframework.integration:spring-integration-core",
            "org.springframework.security:spring-security-web",
            "org.springframework.session:spring-session-core"),
        List.of(GET_OR_NOOP, BOUNCY_CASTLE, otherHealth));
  }

  /// The versions of `most`, but that of `other` for one library.
  private static Map<Library, String> mix(
      Map<Library, String> most, Library library, Map<Library, String> other) {
    Map<Library, String> changed = new EnumMap<>(most);
    changed.put(library, other.get(library));
    return changed;
  }
}

package dengine.archtest;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// A program that was written against a release compiles and runs against every later one.
///
/// `released/COMMIT.txt` lists what such programs may use, and never changes. Each run writes the
/// current API to `target/api.txt`; CONTRIBUTING.md says how a release records it.
@Tag("slow")
class ReleasedApiTest {
  static final List<String> RELEASES = List.of("07d5394", "b30602f", "bcf206e");

  private static final Set<String> PACKAGES =
      Set.of(
          "dengine.api",
          "dengine.api.spi",
          "dengine.cli",
          "dengine.cli.dev",
          "dengine.cli.doctor",
          "dengine.cli.load",
          "dengine.client",
          "dengine.embedded",
          "dengine.engine",
          "dengine.engine.spi",
          "dengine.etcd",
          "dengine.kv",
          "dengine.kv.watch",
          "dengine.machine",
          "dengine.raft",
          "dengine.recipes",
          "dengine.rocksdb",
          "dengine.server",
          "dengine.server.config",
          "dengine.spring",
          "dengine.storage",
          "dengine.testkit.cluster",
          "dengine.testkit.conformance",
          "dengine.testkit.junit",
          "dengine.testkit.linearizability",
          "dengine.testkit.simulation",
          "dengine.tls");

  private static final List<Class<?>> TYPES =
      PublicApi.types(
          new ClassFileImporter()
              .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
              .importPackages("dengine"),
          PACKAGES);

  @BeforeAll
  static void writeCurrentApi() throws IOException {
    Files.write(Path.of("target/api.txt"), Release.of(TYPES).lines());
  }

  @ParameterizedTest
  @FieldSource("RELEASES")
  void everythingThatProgramsUseIsStillThere(String commit) {
    Release release = Release.of(commit);

    assertThat(release.lines()).hasSizeGreaterThan(1000);
    assertThat(release.removedFrom(TYPES)).as("removed API; deprecate it instead").isEmpty();
  }

  @ParameterizedTest
  @FieldSource("RELEASES")
  void releasedInterfacesHaveNoNewAbstractMethods(String commit) {
    assertThat(Release.of(commit).newAbstractMethodsIn(TYPES))
        .as("methods that existing implementations lack; give them a default")
        .isEmpty();
  }

  /// Only the record of 0.1.0 lists no cases, because 0.2.0 had already added some to its types.
  @ParameterizedTest
  @FieldSource("RELEASES")
  void releasedEnumsAndSealedTypesHaveNoNewCases(String commit) {
    assertThat(Release.of(commit).newCasesIn(TYPES))
        .as("cases that break a switch without a default; put them in a new type")
        .isEmpty();
  }
}

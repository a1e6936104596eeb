package dengine.archtest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// An application that was written against a release compiles and runs against every later one, and
/// no further internals become part of that promise.
///
/// `released/COMMIT.txt` lists what such applications may use, and never changes. Each run writes
/// the current API to `target/api.txt`; CONTRIBUTING.md says how a release records it.
class ReleasedApiTest {
  static final List<String> RELEASES =
      List.of("07d5394", "b30602f", "bcf206e", "a8c6bd4", "0b1b569", "e555b29");

  private static final Pattern PACKAGE = Pattern.compile("`(dengine\\.[a-z.]+)`");
  private static final Release EVER_RELEASED = Release.union(RELEASES);

  private static final Set<String> PUBLIC_PACKAGES =
      Stream.of(Tier.STABLE, Tier.EXTENSION)
          .flatMap(tier -> tier.packages().stream())
          .collect(Collectors.toSet());

  /// Includes the packages that a release exported and that are internal now.
  private static final List<Class<?>> TYPES =
      PublishedTypes.in(
          PublishedTypes.packages().stream()
              .filter(name -> PUBLIC_PACKAGES.contains(name) || EVER_RELEASED.hasPackage(name))
              .collect(Collectors.toSet()));

  @BeforeAll
  static void writeCurrentApi() throws IOException {
    Files.write(Path.of("target/api.txt"), Release.of(TYPES).lines());
  }

  @ParameterizedTest
  @FieldSource("RELEASES")
  void everythingThatApplicationsUseIsStillThere(String commit) {
    Release release = Release.of(commit);

    assertThat(release.lines()).hasSizeGreaterThan(1000);
    assertThat(release.removedFrom(TYPES))
        .as("API that was removed, or made sealed, final or abstract; deprecate it instead")
        .isEmpty();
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

  @Test
  void everyPublicTypeHasATier() {
    assertThat(PublishedTypes.packages())
        .containsAll(PUBLIC_PACKAGES)
        .filteredOn(name -> Tier.ofPackage(name).isEmpty())
        .as("packages without a tier; annotate them with @ApiStatus.Internal, or list them in Tier")
        .isEmpty();
  }

  @Test
  void publicPackagesHaveNoNewInternalTypes() {
    assertThat(EVER_RELEASED.newInternalTypesIn(PublishedTypes.in(PUBLIC_PACKAGES)))
        .as("new internal types; make them package-private, or move them to an internal package")
        .isEmpty();
  }

  @Test
  void newApiNamesNoInternalType() {
    assertThat(EVER_RELEASED.newUsesOfInternalTypesIn(TYPES))
        .as("new API that names an internal type; use another type, or make the method internal")
        .isEmpty();
  }

  @Test
  void theManualListsThePackagesOfEachTier() throws IOException {
    List<String> page = Files.readAllLines(Path.of("../../docs/api-stability.md"));

    for (Tier tier : List.of(Tier.STABLE, Tier.EXTENSION)) {
      String start = "| " + tier.name().toLowerCase(Locale.ROOT) + " |";
      assertThat(page)
          .filteredOn(line -> line.startsWith(start))
          .flatMap(row -> PACKAGE.matcher(row).results().map(name -> name.group(1)).toList())
          .containsExactlyInAnyOrderElementsOf(tier.packages());
    }
  }
}

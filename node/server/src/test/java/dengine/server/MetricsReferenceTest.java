package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.Document;
import io.micrometer.core.instrument.Meter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `docs/metrics.md` has every metric as it is scraped, and says which of them a server, an
/// embedded engine and a replica have.
final class MetricsReferenceTest {

  private static final Document DOCUMENT =
      Document.of("docs/metrics.md", MetricsReferenceTest.class);

  private static MeteredCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) {
    cluster = MeteredCluster.start(directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void theReferenceListsEveryMetricAsItIsScraped() {
    String head = Document.head("name", "type", "unit", "tags", "meaning");
    Map<String, String> tables = new LinkedHashMap<>();
    for (String table : List.of("engine", "store", "commands", "service", "services", "process")) {
      tables.put(table, head);
    }
    byName().forEach((name, meter) -> tables.merge(table(name), row(meter), String::concat));

    DOCUMENT.has("metrics of", tables);
  }

  @Test
  void everyPrometheusNameFollowsTheStatedRule() throws IOException {
    assertThat(Files.readString(DOCUMENT.path()))
        .containsSubsequence(
            "Replace each dot with an underscore.",
            "Append an underscore and the unit, unless the name already ends with it",
            "For a counter, append `_total`.");

    assertThat(allMeters())
        .allSatisfy(meter -> assertThat(cluster.family(meter)).isEqualTo(nameByTheRule(meter)));
  }

  private static String nameByTheRule(Meter meter) {
    String name = meter.getId().getName().replace('.', '_');
    String unit = unit(meter);
    if (!unit.isEmpty() && !name.endsWith("_" + unit)) {
      name += "_" + unit;
    }
    return cluster.type(meter).equals("counter") ? name + "_total" : name;
  }

  @Test
  void everyMetricSaysWhatItMeansAndWhoseItIs() {
    assertThat(allMeters())
        .allSatisfy(
            meter -> {
              assertThat(meter.getId().getDescription()).as(meter.getId().getName()).isNotBlank();
              assertThat(meter.getId().getTag("node")).as(meter.getId().getName()).isEqualTo("1");
            });
  }

  @Test
  void namesAreWordsWithDotsAndUnitsAreNotOfAnotherScale() {
    assertThat(cluster.meters())
        .extracting(meter -> meter.getId().getName())
        .filteredOn(name -> !name.equals("jvm.memory.used_after_last_gc")) // named by Micrometer
        .allSatisfy(name -> assertThat(name).matches("[a-z][a-z0-9]*(\\.[a-z0-9]+)+"));
    assertThat(cluster.meters())
        .extracting(meter -> Objects.requireNonNullElse(meter.getId().getBaseUnit(), ""))
        .doesNotContain("ms", "milliseconds", "KiB", "MiB", "kilobytes");
  }

  @Test
  void everyMetricOfTheReferenceIsScraped() {
    assertThat(byName().values())
        .allSatisfy(meter -> assertThat(cluster.families()).contains(cluster.family(meter)));
  }

  @Test
  void anEmbeddedEnginesRegistryGetsAllButWhatIsOfTheServicesAndTheProcess() {
    assertThat(names(cluster.meters()))
        .containsAll(cluster.embedded())
        .filteredOn(name -> !cluster.embedded().contains(name))
        .filteredOn(name -> name.startsWith("dengine."))
        .containsExactly(
            "dengine.backup.age",
            "dengine.backup.archive.age",
            "dengine.backup.archive.failures",
            "dengine.backup.archive.gaps",
            "dengine.backup.failures",
            "dengine.backup.interval",
            "dengine.client.requests",
            "dengine.client.writes",
            "dengine.http.connections",
            "dengine.http.memory",
            "dengine.http.overloads",
            "dengine.http.slow.callers",
            "dengine.request.duration",
            "dengine.request.slow");
  }

  @Test
  void aReplicaLacksOnlyTheMetricsOfKeysAndWatches() {
    assertThat(byName().keySet())
        .filteredOn(name -> table(name).equals("store"))
        .isNotEmpty()
        .allMatch(name -> name.startsWith("dengine.store.") || name.startsWith("dengine.watch."));
  }

  /// Whose metric it is.
  private static String table(String name) {
    if (name.startsWith("dengine.service.")) {
      return "service";
    }
    // Only a node with peers has the lag.
    boolean ofReplica =
        names(cluster.replicaMeters()).contains(name) || name.equals("dengine.raft.peer.lag");
    if (cluster.embedded().contains(name)) {
      return ofReplica ? "engine" : "store";
    }
    if (ofReplica && !name.startsWith("dengine.request.")) {
      return "commands";
    }
    return name.startsWith("dengine.") ? "services" : "process";
  }

  private static Map<String, Meter> byName() {
    Map<String, Meter> meters = new TreeMap<>();
    allMeters().forEach(meter -> meters.putIfAbsent(meter.getId().getName(), meter));
    return meters;
  }

  private static List<Meter> allMeters() {
    return Stream.concat(cluster.meters().stream(), cluster.replicaMeters().stream()).toList();
  }

  private static List<String> names(List<Meter> meters) {
    return meters.stream().map(meter -> meter.getId().getName()).distinct().sorted().toList();
  }

  private static String unit(Meter meter) {
    String unit = Objects.requireNonNullElse(meter.getId().getBaseUnit(), "");
    return unit.isEmpty() && meter.getId().getName().endsWith(".bytes") ? "bytes" : unit;
  }

  private static String row(Meter meter) {
    Meter.Id id = meter.getId();
    return Document.row(
        "`" + id.getName() + "`",
        cluster.type(meter),
        unit(meter),
        id.getTags().stream()
            .filter(tag -> !tag.getKey().equals("node")) // which every metric has
            .map(tag -> "`" + tag.getKey() + "`")
            .collect(Collectors.joining(", ")),
        Objects.requireNonNullElse(id.getDescription(), ""));
  }
}

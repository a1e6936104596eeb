package dengine.server.config.exposure;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.embedded.EmbeddedEngine;
import dengine.fixtures.process.Launcher;
import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import dengine.server.config.check.DirectoryMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A production node refuses a JVM on which `ReduceAllocationMerges` is on by default.
final class CompilerBugTest {
  private static final String HOTSPOT = "OpenJDK 64-Bit Server VM mixed mode, sharing";

  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-Xmx1g",
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:+IgnoreUnrecognizedVMOptions -XX:-ReduceAllocationMerges",
        "-XX:-ReduceAllocationMerges -XX:+UnlockDiagnosticVMOptions",
        "-XX:+UnlockDiagnosticVMOptions -XX:-TraceReduceAllocationMerges",
        "-XX:TieredStopAtLevel=1 -XX:TieredStopAtLevel=4",
        "-XX:TieredStopAtLevel=1 -XX:-TieredCompilation",
        "-XX:+EnableJVMCIProduct -XX:-UseJVMCICompiler"
      })
  void theseOptionsLeaveTheOptimizationOn(String options) {
    assertThat(CompilerBug.affects(25, HOTSPOT, List.of(options.split(" ")))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-XX:+UnlockDiagnosticVMOptions -Xmx1g -XX:-ReduceAllocationMerges",
        "-XX:+UnlockDiagnosticVMOptions -XX:+ReduceAllocationMerges",
        "+UnlockDiagnosticVMOptions -ReduceAllocationMerges",
        "-XX:TieredStopAtLevel=3",
        "-XX:+EnableJVMCIProduct"
      })
  void theseOptionsRaiseNoAlarm(String options) {
    assertThat(CompilerBug.affects(25, HOTSPOT, List.of(options.split(" ")))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "21, OpenJDK 64-Bit Server VM mixed mode, false",
    "22, OpenJDK 64-Bit Server VM mixed mode, false",
    "23, Java HotSpot(TM) 64-Bit Server VM mixed mode, true",
    "29, OpenJDK 64-Bit Server VM compiled mode, true",
    "25, OpenJDK 64-Bit Server VM interpreted mode, false",
    "25, 'OpenJDK 64-Bit Server VM mixed mode, emulated-client', false",
    "25, Eclipse OpenJ9 VM JRE 25 Linux amd64-64-Bit, false"
  })
  void onlyJvmsWithTheOptimizationAreAffected(int release, String vm, boolean isAffected) {
    assertThat(CompilerBug.affects(release, vm, List.of())).isEqualTo(isAffected);
  }

  @Test
  @Tag("medium")
  @EnabledForJreRange(minVersion = 23)
  void theOptionsThatTheRefusalNamesLetAProductionNodeStart() {
    List<String> plain = startNodes("plain", "");

    assertThat(plain).contains("loopback: started", "temporary: started");
    assertThat(plain).anyMatch(line -> line.matches("reachable: .*at proxy.invalid:1\\. .*"));
    String refusal =
        plain.stream().filter(line -> line.startsWith("backups: Java")).findAny().orElseThrow();
    assertThat(startNodes("fixed", refusal.substring(refusal.indexOf("-XX:"))))
        .contains("reachable: started", "backups: started");
  }

  private List<String> startNodes(String directory, String options) {
    return Launcher.java(Nodes.class, root.resolve(directory).toString())
        .environment("JDK_JAVA_OPTIONS", options)
        .run()
        .requireSuccess()
        .lines();
  }

  static final class Nodes {
    public static void main(String[] arguments) throws IOException {
      Path root = Path.of(arguments[0]);
      var backups = Map.of("backup.directory", root.resolve("saved").toString());
      DirectoryMarker.NEW_CLUSTER.addTo(root.resolve("reachable"));
      DirectoryMarker.TEMPORARY.addTo(root.resolve("temporary"));
      start(root.resolve("loopback"), Map.of());
      start(root.resolve("reachable"), Map.of("cluster.initial_cluster", "1=proxy.invalid:1"));
      start(root.resolve("backups"), backups);
      start(root.resolve("temporary"), backups);
    }

    private static void start(Path directory, Map<String, String> more) {
      var settings =
          ServerConfig.builder()
              .set("cluster.db_root_dir", directory.toString())
              .set("cluster.listen_address", "127.0.0.1:0");
      more.forEach(settings::set);
      try {
        EmbeddedEngine.builder(settings.build()).start().close();
        System.out.println(directory.getFileName() + ": started");
      } catch (ConfigException refusal) {
        System.out.println(directory.getFileName() + ": " + refusal.getMessage());
      }
    }

    private Nodes() {}
  }
}

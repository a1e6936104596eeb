package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import dengine.server.config.ServerConfig;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Micrometer is an optional dependency.
@Timeout(120)
@Tag("slow")
final class WithoutMicrometerTest {

  @TempDir Path directory;

  @Test
  void anApplicationWithoutMicrometerStartsAndStopsAnEngine() throws Exception {
    List<String> options = List.of("-cp", classPathWithout("micrometer-"));

    Launcher.Result result =
        Launcher.java(options, Application.class.getName(), directory.resolve("data").toString())
            .run();

    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"micrometer-", "micrometer-registry-prometheus"})
  void withoutThePrometheusRegistryOnlyMetricsAreMissing(String missing) {
    List<String> options = List.of("-cp", classPathWithout(missing));

    Launcher.Result result =
        Launcher.java(options, WithHttp.class.getName(), directory.resolve("data").toString())
            .run()
            .requireSuccess();

    assertThat(result.lines()).contains("/readyz 200", "/ 200", "/ui/members 200", "/metrics 501");
    assertThat(result.output())
        .contains("monitoring.http_address", "io.micrometer:micrometer-registry-prometheus");
  }

  private static String classPathWithout(String prefix) {
    return Pattern.compile(File.pathSeparator, Pattern.LITERAL)
        .splitAsStream(System.getProperty("java.class.path"))
        .filter(entry -> !Path.of(entry).getFileName().toString().startsWith(prefix))
        .collect(Collectors.joining(File.pathSeparator));
  }

  static final class WithHttp {
    private WithHttp() {}

    public static void main(String[] arguments) throws IOException {
      ServerConfig config =
          ServerConfig.builder()
              .set("cluster.db_root_dir", arguments[0])
              .set("cluster.listen_address", "127.0.0.1:0")
              .set("cluster.serve_clients", "true")
              .set("monitoring.http_address", "127.0.0.1:0")
              .build();
      try (EmbeddedEngine engine = EmbeddedEngine.builder(config).start()) {
        engine.waitReady(Duration.ofSeconds(60));
        engine.client().put("greeting", "hello");
        for (String path : List.of("/readyz", "/", "/ui/members", "/metrics")) {
          URI page = URI.create("http://" + engine.httpAddress().orElseThrow() + path);
          var connection = (HttpURLConnection) page.toURL().openConnection();
          System.out.println(path + " " + connection.getResponseCode());
        }
      }
    }
  }

  /// Fails if there is Micrometer.
  static final class Application {
    private Application() {}

    public static void main(String[] arguments) {
      try {
        Class<?> there = Class.forName("io.micrometer.core.instrument.MeterRegistry");
        throw new IllegalStateException(there + " was to be missing");
      } catch (ClassNotFoundException asWanted) {
        try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of(arguments[0]))) {
          engine.waitReady(Duration.ofSeconds(60));
          engine.client().put("greeting", "hello");
        }
      }
    }
  }
}

package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Micrometer is an optional dependency.
@Timeout(120)
@Tag("slow")
final class WithoutMicrometerTest {

  @TempDir Path directory;

  @Test
  void anApplicationWithoutMicrometerStartsAndStopsAnEngine() throws Exception {
    List<String> options = List.of("-cp", classPathWithoutMicrometer());

    Launcher.Result result =
        Launcher.java(options, Application.class.getName(), directory.resolve("data").toString())
            .run();

    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  private static String classPathWithoutMicrometer() {
    return Pattern.compile(File.pathSeparator, Pattern.LITERAL)
        .splitAsStream(System.getProperty("java.class.path"))
        .filter(entry -> !Path.of(entry).getFileName().toString().startsWith("micrometer-"))
        .collect(Collectors.joining(File.pathSeparator));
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

package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `bin/dengine` in a directory whose name has non-ASCII letters, under locales that have none.
@Timeout(120)
@Tag("slow")
final class LocaleTest {

  /// The shell creates the directory: this JVM may have such a locale itself.
  private static final String INSTALL_AND_RUN =
      """
      home=$(printf '\\320\\264\\320\\276\\320\\274')
      mkdir -p "$home/bin"
      cp "$1/dengine" "$1/find-java" "$home/bin"
      mv dengine.jar "$home"
      echo 'limits.max_key_size = 321' >"$home/node.toml"
      exec env $2 "$home/bin/dengine" config --config "$home/node.toml"
      """;

  @TempDir Path directory;

  /// Cron and systemd set none. Images and ssh may name one that is not installed.
  @ParameterizedTest
  @ValueSource(strings = {"", "LC_ALL=C", "LANG=xx_XX.UTF-8", "LANG=C.UTF-8 LC_TIME=xx_XX.UTF-8"})
  void theCommandStartsAndReadsItsFiles(String locale) throws Exception {
    jarOfThisClassPath();
    String scripts = Path.of("../../bin").toAbsolutePath().toString();

    Launcher.Result result =
        Launcher.program("sh", "-ec", INSTALL_AND_RUN, "sh", scripts, locale)
            .directory(directory)
            .clearEnvironment()
            .environment("DENGINE_JAVA_HOME", System.getProperty("java.home"))
            .run();

    assertThat(result.output()).containsPattern("limits.max_key_size +\"321B\" +дом/node.toml");
    assertThat(result.exitCode()).isZero();
  }

  private void jarOfThisClassPath() throws IOException {
    String entries =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .map(entry -> Path.of(entry).toUri().toString())
            .collect(Collectors.joining(" "));
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, entries);
    new JarOutputStream(Files.newOutputStream(directory.resolve("dengine.jar")), manifest).close();
  }
}

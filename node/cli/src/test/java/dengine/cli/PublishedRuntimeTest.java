package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The age of the Java runtime in an archive that is built for publication.
@EnabledOnOs(OS.LINUX)
final class PublishedRuntimeTest {
  @TempDir Path jdk;

  private void release(String date) throws IOException {
    Files.writeString(
        jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\nJAVA_VERSION_DATE=\"" + date + "\"\n");
  }

  @ParameterizedTest
  @CsvSource({
    "2025-10-21, 2026-01-19, 0",
    "2025-10-21, 2026-01-20, 78",
    "2026-01-20, 2026-01-20, 0",
    "2025-07-15, 2026-01-01, 78",
    "2025-04-15, 2025-07-15, 78", // the earliest third Tuesday
    "2026-03-17, 2026-04-20, 0", // the day before the latest one
    "2026-03-17, 2026-04-21, 78",
    "2026-10-20, 2026-12-31, 0",
    "'', 2026-01-01, 78"
  })
  void aJdkIsCurrentUntilTheNextQuarterlyUpdate(String released, String today, int exitCode)
      throws IOException {
    release(released);

    var result = Launcher.program("../../dist/require-current-java", jdk.toString(), today).run();

    assertThat(result.exitCode()).as(result.output()).isEqualTo(exitCode);
  }

  @Test
  void anArchiveIsNotSignedWithAnOutdatedRuntime() throws IOException {
    release("2020-01-14");
    Files.createSymbolicLink(
        Files.createDirectory(jdk.resolve("bin")).resolve("java"), Path.of("/bin/false"));

    var result =
        Launcher.program("../../dist/build", "--key", "KEY")
            .environment("DENGINE_JAVA_HOME", jdk.toString())
            .run();

    assertThat(result.output()).contains("(2020-01-14) lacks", "DENGINE_JAVA_HOME=NEW_JDK");
    assertThat(result.exitCode()).isEqualTo(78);
  }
}

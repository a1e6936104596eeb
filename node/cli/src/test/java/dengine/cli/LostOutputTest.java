package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Commands whose standard output cannot be written.
@Tag("medium")
@EnabledOnOs(OS.LINUX)
final class LostOutputTest {

  private static Launcher.Result printVersion(String redirection) {
    return Launcher.program(
            "bash",
            "-o",
            "pipefail",
            "-c",
            "\"$0\" -cp \"$1\" dengine.cli.Main version " + redirection,
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            System.getProperty("java.class.path"))
        .run();
  }

  @Test
  void aFullDiskFailsTheCommand() {
    Launcher.Result result = printVersion(">/dev/full");

    assertThat(result.output()).contains("the output is incomplete");
    assertThat(result.exitCode()).isEqualTo(74);
  }

  @Test
  void aReaderThatHasSeenEnoughIsNoError() {
    Launcher.Result result = printVersion("| true");

    assertThat(result.output()).doesNotContain("incomplete");
    assertThat(result.exitCode()).isZero();
  }
}

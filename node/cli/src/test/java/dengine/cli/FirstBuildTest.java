package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The messages of `bin/dengine` in a checkout without a build, with a fake Maven.
final class FirstBuildTest {

  private static final String JAR = "node/cli/target/fast/dengine-cli-1.jar";

  @TempDir Path checkout;
  private String standardOutput = "";
  private String standardError = "";

  @BeforeEach
  void checkOut() throws IOException {
    for (String script : new String[] {"dengine", "find-java", "built-jar.sh"}) {
      executable("bin/" + script, Files.readString(Path.of("../../bin", script)));
    }
  }

  @Test
  void theFirstBuildSaysWhatItDoesWithoutMavensOutput() throws Exception {
    maven("echo compiles 17 files; mkdir -p node/cli/target/fast/lib; : >" + JAR);

    run();

    assertThat(standardError)
        .startsWith("dengine: not built yet. Running a one-time build, which takes about")
        .containsPattern("\ndengine: built in \\d+ s\n")
        .doesNotContain("compiles 17 files");
    assertThat(standardOutput).isEmpty();
    assertThat(checkout.resolve("target/dengine-build.log"))
        .content()
        .contains("compiles 17 files");
  }

  @Test
  void theFirstBuildReportsEachModuleThatItStarts() throws Exception {
    maven(
        """
        echo '[INFO] Building dengine-kv 1.0.0        [9/16]'
        echo '[INFO] Building jar: core/kv/target/fast/dengine-kv-1.0.0.jar'
        echo '[INFO] --- exec-maven-plugin:3.6.4:exec (record-start) @ dengine-cli ---'
        mkdir -p node/cli/target/fast/lib; : >"""
            + JAR);

    run();

    assertThat(standardError)
        .containsPattern(
            "\ndengine: \\[9/16] building dengine-kv \\(\\d+ s\\)\n"
                + "dengine: recording the startup cache \\(\\d+ s\\)\ndengine: built in ");
  }

  @Test
  void aFailedBuildPrintsItsWholeOutput() throws Exception {
    maven("echo compiles 17 files; echo no such class >&2; exit 1");

    assertThat(run()).isEqualTo(69);

    assertThat(standardError)
        .contains("\ncompiles 17 files\nno such class\ndengine: the build failed;");
    assertThat(standardOutput).isEmpty();
  }

  @Test
  void whatIsBuiltIsNotBuiltAgain() throws Exception {
    maven("mkdir -p node/cli/target/fast/lib; : >" + JAR);
    run();

    run();

    assertThat(standardError).doesNotContain("built");
  }

  private void maven(String does) throws IOException {
    executable("maven/mvn", "#!/bin/sh\n" + does + "\n");
  }

  private void executable(String name, String text) throws IOException {
    Path file = checkout.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /// Runs the script. The jar is empty, so the command fails after the build, which does not matter
  /// here.
  private int run() throws IOException {
    Path errors = checkout.resolve("err");
    Launcher.Result result =
        Launcher.program(checkout.resolve("bin/dengine").toString(), "version")
            .environment("DENGINE_JAVA_HOME", System.getProperty("java.home"))
            .environment("PATH", checkout.resolve("maven") + ":" + System.getenv("PATH"))
            .errorsTo(errors)
            .run();
    standardOutput = result.output();
    standardError = Files.readString(errors, StandardCharsets.UTF_8);
    return result.exitCode();
  }
}

package dengine.examples.tutorial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Shows that the check of the tutorial can fail.
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the tutorial needs bash")
final class WalkthroughTest {

  private static final String PAGE =
      """
      Create `src/a.txt`:

      ```text
      one
      two
      ```

      Change `src/a.txt`:

      ```diff
       one
      -two
      +three
      ```

      ```console
      $ FILE=src/a.txt
      $ cat \\
          $FILE
      one
      th…
      ```
      """;

  @TempDir Path directory;

  @Test
  void followsAPageThatIsRight() throws IOException {
    follow(PAGE);

    assertThat(directory.resolve("src/a.txt")).hasContent("one\nthree\n");
  }

  @Test
  void failsOnEachKindOfMistake() {
    assertThatThrownBy(() -> follow(PAGE.replace("th…", "two")))
        .hasMessageContaining("other output");
    assertThatThrownBy(() -> follow(PAGE.replace("FILE=src/a.txt", "false | true")))
        .hasMessageContaining("command failed");
    assertThatThrownBy(() -> follow(PAGE.replace("-two", "-four")))
        .hasMessageContaining("exactly once");
    assertThatThrownBy(() -> follow(PAGE.replace("Create `src/a.txt`", "Create this")))
        .hasMessageContaining("what to do");
    assertThatThrownBy(() -> follow(PAGE.replace("```console", "```sh")))
        .hasMessageContaining("what to do");
    assertThatThrownBy(() -> follow(PAGE.replace("```console", "```")))
        .hasMessageContaining("unlabeled");
  }

  private void follow(String page) throws IOException {
    try (var walkthrough = new Walkthrough(directory)) {
      walkthrough.follow(Step.of(page));
    }
  }
}

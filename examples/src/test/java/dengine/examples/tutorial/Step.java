package dengine.examples.tutorial;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Something that a page tells its reader to do. Only what the reader sees counts, so a page cannot
/// work for the check alone.
sealed interface Step {

  /// A fenced block, and the file that the paragraph before it ends with, as in "Create `a.txt`:".
  Pattern BLOCK = Pattern.compile("(?ms)(?:`([^`\\s]+)`:\\n\\n)?^```(\\w+)\\n(.*?)^```$");

  /// A block after a file's name is its content.
  record Create(String file, String content) implements Step {}

  /// A `diff` block after a file's name changes it.
  record Edit(String file, String before, String after) implements Step {

    String applyTo(String content) {
      int at = content.indexOf(before);
      if (at < 0 || at != content.lastIndexOf(before)) {
        throw new AssertionError(file + " does not have these lines exactly once:\n" + before);
      }
      return content.replace(before, after);
    }
  }

  /// A line of a `console` block that starts with `$`, and the lines of output below it.
  record Run(String command, String output) implements Step {

    /// The amount of white space does not matter, and `…` stands for any text.
    boolean matches(String actual) {
      String pattern =
          Arrays.stream(normalize(output).split(" ?… ?", -1))
              .map(Pattern::quote)
              .collect(joining(".*"));
      return normalize(actual).matches(pattern);
    }

    private static String normalize(String text) {
      return text.strip().replaceAll("\\s+", " ");
    }
  }

  static List<Step> of(String page) {
    List<Step> steps = new ArrayList<>();
    int blocks = 0;
    for (Matcher block = BLOCK.matcher(page); block.find(); ) {
      blocks++;
      String file = block.group(1);
      String language = block.group(2);
      String text = block.group(3);
      if (language.equals("console")) {
        Arrays.stream(text.split("(?m)^\\$ ")).skip(1).map(Step::run).forEach(steps::add);
      } else if (language.equals("diff") && file != null) {
        for (String hunk : text.split("(?m)^@@\\n", -1)) {
          steps.add(new Edit(file, linesWithout('+', hunk), linesWithout('-', hunk)));
        }
      } else if (file != null) {
        steps.add(new Create(file, text));
      } else if (blocks > 1 || !language.equals("sh")) {
        // Only a leading installation is left to the caller.
        throw new AssertionError("the page does not say what to do with this block:\n" + text);
      }
    }
    if (steps.isEmpty() || page.split("```", -1).length != 2 * blocks + 1) {
      throw new AssertionError("the page has no steps, or an indented or unlabeled block");
    }
    return steps;
  }

  private static Run run(String text) {
    String[] parts = text.split("(?<!\\\\)\\n", 2);
    return new Run(parts[0], parts[1]);
  }

  private static String linesWithout(char mark, String hunk) {
    return hunk.lines()
        .filter(line -> line.isEmpty() || line.charAt(0) != mark)
        .map(line -> (line.isEmpty() ? "" : line.substring(1)) + "\n")
        .collect(joining());
  }
}

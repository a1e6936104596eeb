package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.context.CommandContext;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/// Every `dengine` command line that the manual shows is one that the command accepts.
final class DocumentedCommandsTest {

  private static final Pattern COMMAND =
      Pattern.compile(
          "(?m)^ *\\$ (?:docker .* exec \\S+ |kubectl exec \\S+ -- |bin/)?dengine ([^#|>\\n]*)");

  @Test
  void theManualShowsNoCommandThatIsRejected() throws IOException {
    CommandContext context =
        new CommandContext(
            InputStream.nullInputStream(), System.out, System.err, Map.of(), new Shell());
    CommandLine parser = Cli.parser(context, Root.COMMANDS);
    List<String> shown = new ArrayList<>();
    List<String> rejected = new ArrayList<>();

    for (Path document : documents()) {
      for (MatchResult found : COMMAND.matcher(Files.readString(document)).results().toList()) {
        String arguments = found.group(1).strip();
        shown.add(arguments);
        try {
          parser.parseArgs(arguments.split(" +"));
        } catch (ParameterException wrong) {
          rejected.add(document + ": " + arguments + ": " + wrong.getMessage());
        }
      }
    }

    assertThat(shown).hasSizeGreaterThan(15);
    assertThat(rejected).isEmpty();
  }

  private static List<Path> documents() throws IOException {
    try (Stream<Path> pages = Files.list(Path.of("../../docs"))) {
      return Stream.concat(
              Stream.of(Path.of("../../README.md")),
              pages.filter(page -> page.toString().endsWith(".md")))
          .toList();
    }
  }
}

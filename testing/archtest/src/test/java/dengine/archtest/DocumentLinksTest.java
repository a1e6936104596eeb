package dengine.archtest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Every link of the manual leads to a file that is there, and to a heading in it.
class DocumentLinksTest {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
  private static final Pattern CODE = Pattern.compile("(?ms)^ *```.*?^ *```|`[^`\\n]*`");

  @Test
  void noLinkLeadsNowhere() throws IOException {
    List<Path> documents = documents();
    List<String> broken = new ArrayList<>();

    for (Path document : documents) {
      Matcher links = LINK.matcher(CODE.matcher(Files.readString(document)).replaceAll("code"));
      while (links.find()) {
        String target = links.group(1);
        if (!target.contains("://") && !isThere(document, target)) {
          broken.add(ROOT.relativize(document) + " -> " + target);
        }
      }
    }

    assertThat(documents).hasSizeGreaterThan(15);
    assertThat(broken).isEmpty();
  }

  private static List<Path> documents() throws IOException {
    try (Stream<Path> files = Files.walk(ROOT)) {
      return files
          .filter(file -> file.toString().endsWith(".md"))
          .filter(file -> !ROOT.relativize(file).toString().matches("(.*/)?(target|\\.git)/.*"))
          .toList();
    }
  }

  private static boolean isThere(Path document, String target) {
    int hash = target.indexOf('#');
    String path = hash < 0 ? target : target.substring(0, hash);
    Path file = path.isEmpty() ? document : whereItIsRead(document).resolveSibling(path);
    return Files.exists(file) && (hash < 0 || anchors(file).contains(target.substring(hash + 1)));
  }

  /// One of them is next to the manual in the archive that `dist/build` makes.
  private static Path whereItIsRead(Path document) {
    return document.equals(ROOT.resolve("dist/README.md")) ? ROOT.resolve("README.md") : document;
  }

  /// As GitHub and GitLab make them of headings.
  private static Set<String> anchors(Path file) {
    try {
      return HEADING
          .matcher(Files.readString(file).replaceAll("(?ms)^ *```.*?^ *```", ""))
          .results()
          .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
          .map(heading -> heading.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'))
          .collect(Collectors.toSet());
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}

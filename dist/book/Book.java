import static java.util.Map.entry;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Writes the sources that mdBook turns into the site: every file that links lead to from the
/// README, and the table of contents. Started by `dist/site`.
///
/// A Markdown file or an image keeps its path. Any other file becomes a page below `source/` that
/// shows its text. A directory becomes a list of its files, which follows its README if it has one.
///
/// All paths are relative, either to the repository or to the book.
final class Book {

  private static final Path README = Path.of("README.md");
  private static final Path SOURCE = Path.of("source");
  private static final Path SOURCE_INDEX = SOURCE.resolve("index.md");

  /// Keeps a link to a whole module from adding that module to the site.
  private static final int MAX_FILES_PER_DIRECTORY = 150;

  /// Also matches code, so that nothing inside it is taken for a link.
  private static final Pattern CODE_OR_LINK =
      Pattern.compile(
          "(?ms)^ *(`{3,}).*?^ *\\1|(`+)[^\\n]*?\\2"
              + "|\\]\\((?<path>[^)#:\\s]+)(?<anchor>#[^)\\s]*)?\\)");

  private static final Pattern CONTENTS = Pattern.compile("(?ms)^## Documentation$.*?(?=^## |\\z)");
  private static final Pattern TITLE = Pattern.compile("(?m)^# (.+)$");
  private static final Set<String> IMAGES = Set.of("png", "svg", "jpg");

  /// The language for highlighting, by extension. A directory lists only these files and scripts,
  /// so that the keys and data that an example has left in a checkout are never published.
  private static final Map<String, String> LANGUAGES =
      Map.ofEntries(
          entry("Dockerfile", "bash"),
          entry("gradle", "kotlin"),
          entry("java", "java"),
          entry("json", "json"),
          entry("kts", "kotlin"),
          entry("md", "markdown"),
          entry("options", "text"),
          entry("properties", "properties"),
          entry("proto", "text"),
          entry("service", "ini"),
          entry("sh", "bash"),
          entry("sql", "sql"),
          entry("toml", "toml"),
          entry("txt", "text"),
          entry("xml", "xml"),
          entry("yaml", "yaml"),
          entry("yml", "yaml"));

  private final Path repository;

  /// The Markdown of each page of the book.
  private final Map<Path, String> pages = new TreeMap<>();

  /// The page that shows each file or directory of the repository.
  private final Map<Path, Path> pageOf = new HashMap<>();

  /// The list of files that follows the text of a directory's page.
  private final Map<Path, String> listings = new HashMap<>();

  private final Set<Path> images = new HashSet<>();
  private final Set<String> problems = new TreeSet<>();

  private Book(Path repository) {
    this.repository = repository;
  }

  /// @param arguments the repository, and the directory to write
  public static void main(String[] arguments) throws IOException {
    Book book = new Book(Path.of(arguments[0]));
    book.add(README);
    String summary = book.summary();
    if (!book.problems.isEmpty()) {
      book.problems.forEach(System.err::println);
      System.exit(1);
    }
    book.write(Path.of(arguments[1]), summary);
  }

  /// Adds a file or directory and everything that it links to. Returns its path in the book.
  private Path add(Path path) {
    if (pageOf.containsKey(path)) {
      return pageOf.get(path);
    } else if (Files.isDirectory(repository.resolve(path))) {
      addDirectory(path);
    } else if (IMAGES.contains(extension(path))) {
      pageOf.put(path, path);
      images.add(path);
    } else if (extension(path).equals("md")) {
      addDocument(path);
    } else {
      addSourceFile(path);
    }
    return pageOf.get(path);
  }

  private void addDocument(Path document) {
    pageOf.put(document, document);
    pages.put(
        document,
        CODE_OR_LINK
            .matcher(read(document))
            .replaceAll(match -> Matcher.quoteReplacement(rewrite(document, match))));
  }

  private String rewrite(Path document, MatchResult match) {
    if (match.group("path") == null) {
      return match.group();
    }
    Path target = target(document, match);
    if (target.isAbsolute() || target.startsWith("..") || !exists(target)) {
      problems.add(document + ": the link to " + match.group("path") + " is broken");
      return match.group();
    }
    String anchor = Optional.ofNullable(match.group("anchor")).orElse("");
    return "](" + relative(document, add(target)) + anchor + ")";
  }

  private void addSourceFile(Path file) {
    String text = read(file);
    // The fence must be longer than any run of backticks in the file.
    String fence = "```";
    while (text.contains(fence)) {
      fence += "`";
    }
    Path page = SOURCE.resolve(file + ".md");
    pageOf.put(file, page);
    pages.put(
        page,
        heading(file)
            + "%s%s\n%s\n%1$s\n"
                .formatted(fence, language(file).orElse("text"), text.stripTrailing()));
  }

  private void addDirectory(Path directory) {
    Path readme = directory.resolve(README);
    Path page = exists(readme) ? readme : SOURCE.resolve(directory).resolve("index.md");
    pageOf.put(directory, page);
    List<Path> files =
        filesBelow(directory)
            .filter(file -> language(file).isPresent())
            .filter(file -> !file.equals(readme))
            .toList();
    if (files.size() > MAX_FILES_PER_DIRECTORY) {
      problems.add(
          "%s has %d files, but a linked directory may have only %d; link to a part of it"
              .formatted(directory, files.size(), MAX_FILES_PER_DIRECTORY));
      return;
    }
    if (exists(readme)) {
      add(readme);
    } else {
      pages.put(page, heading(directory));
    }
    if (!files.isEmpty()) {
      listings.put(page, "\n## Files\n\n" + list(page, directory, files));
    }
  }

  private String list(Path page, Path directory, Collection<Path> files) {
    return files.stream()
        .map(
            file ->
                "- [`%s`](%s)\n".formatted(directory.relativize(file), relative(page, add(file))))
        .collect(joining());
  }

  /// Each row of the README's table becomes a part of the book. A page that the table does not name
  /// is listed below the nearest README that it does name, or else among the source files.
  private String summary() {
    var summary = new StringBuilder("# Summary\n\n[Overview](README.md)\n");
    Set<Path> unlisted = new TreeSet<>(pages.keySet());
    unlisted.remove(README);
    List<Part> parts = parts();
    parts.forEach(part -> unlisted.removeAll(part.pages()));
    for (Part part : parts) {
      summary.append("\n# ").append(part.title()).append("\n\n");
      for (Path page : part.pages()) {
        summary.append(chapter("", page));
        for (Path child : children(page, unlisted)) {
          summary.append(chapter("  ", child));
          unlisted.remove(child);
        }
      }
    }
    filesBelow(Path.of("docs"))
        .filter(file -> extension(file).equals("md"))
        .filter(file -> unlisted.contains(file) || !pages.containsKey(file))
        .forEach(file -> problems.add(file + " is missing from the table of pages in README.md"));
    return summary + "\n---\n\n" + sourceChapters(unlisted);
  }

  private List<Part> parts() {
    String section =
        CONTENTS.matcher(pages.get(README)).results().map(MatchResult::group).collect(joining());
    List<Part> parts = new ArrayList<>();
    Set<Path> seen = new HashSet<>(Set.of(README));
    for (String row : section.lines().filter(line -> line.startsWith("|")).toList()) {
      // mdBook rejects a page that is listed twice.
      List<Path> linked = links(README, row).stream().filter(seen::add).toList();
      if (!linked.isEmpty()) {
        parts.add(new Part(row.split("\\|")[1].strip(), linked));
      }
    }
    return parts;
  }

  /// The pages in the directory of a README, starting with those that it links to.
  private Set<Path> children(Path page, Set<Path> candidates) {
    if (!page.endsWith(README)) {
      return Set.of();
    }
    Set<Path> children = new LinkedHashSet<>(links(page, pages.get(page)));
    children.addAll(candidates);
    children.removeIf(child -> !candidates.contains(child) || !child.startsWith(page.getParent()));
    return children;
  }

  private String sourceChapters(Set<Path> unlisted) {
    List<Path> files =
        pageOf.keySet().stream()
            .filter(path -> unlisted.contains(pageOf.get(path)))
            .filter(path -> Files.isRegularFile(repository.resolve(path)))
            .sorted()
            .toList();
    pages.put(
        SOURCE_INDEX,
        "# Source files\n\nThe manual links to these files of the repository.\n\n"
            + list(SOURCE_INDEX, Path.of(""), files));
    return chapter("", SOURCE_INDEX)
        + unlisted.stream().map(page -> chapter("  ", page)).collect(joining());
  }

  private String chapter(String indent, Path page) {
    Matcher title = TITLE.matcher(pages.get(page));
    return "%s- [%s](%s)\n".formatted(indent, title.find() ? title.group(1) : page, page);
  }

  private void write(Path book, String summary) throws IOException {
    for (Path page : pages.keySet()) {
      Files.writeString(create(book, page), pages.get(page) + listings.getOrDefault(page, ""));
    }
    for (Path image : images) {
      Files.copy(repository.resolve(image), create(book, image));
    }
    Files.writeString(book.resolve("SUMMARY.md"), summary);
  }

  private static Path create(Path book, Path file) throws IOException {
    Files.createDirectories(book.resolve(file).getParent());
    return book.resolve(file);
  }

  /// The pages that this text links to.
  private List<Path> links(Path page, String text) {
    return CODE_OR_LINK
        .matcher(text)
        .results()
        .filter(match -> match.group("path") != null)
        .map(match -> target(page, match))
        .filter(pages::containsKey)
        .toList();
  }

  /// Leaves out build results and hidden files.
  private Stream<Path> filesBelow(Path path) {
    if (!Files.isDirectory(repository.resolve(path))) {
      return Stream.of(path);
    }
    return Stream.of(repository.resolve(path).toFile().list())
        .filter(name -> !name.startsWith(".") && !name.equals("target"))
        .sorted()
        .flatMap(name -> filesBelow(path.resolve(name)));
  }

  private Optional<String> language(Path file) {
    if (LANGUAGES.containsKey(extension(file))) {
      return Optional.of(LANGUAGES.get(extension(file)));
    }
    return Files.isExecutable(repository.resolve(file)) ? Optional.of("bash") : Optional.empty();
  }

  private boolean exists(Path path) {
    return Files.exists(repository.resolve(path));
  }

  private String read(Path file) {
    try {
      return Files.readString(repository.resolve(file));
    } catch (IOException unreadable) {
      throw new UncheckedIOException("cannot read " + file + " as text", unreadable);
    }
  }

  private static String heading(Path path) {
    return "# `%s`\n\nIn the repository, this is `%s`.\n\n".formatted(path.getFileName(), path);
  }

  private static Path target(Path page, MatchResult link) {
    return page.resolveSibling(link.group("path")).normalize();
  }

  private static Path relative(Path page, Path target) {
    return page.resolveSibling("").relativize(target);
  }

  /// The whole name if it has no dot.
  private static String extension(Path file) {
    String name = file.getFileName().toString();
    return name.substring(name.lastIndexOf('.') + 1);
  }

  private record Part(String title, List<Path> pages) {}
}

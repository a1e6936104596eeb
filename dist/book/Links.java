import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the links of a built site, including those of its Javadoc. Every link must lead to a file
/// of the site, and to an anchor in that file. Only a link that the reader clicks may lead to
/// another host.
///
/// It reads the HTML, because mdBook need not derive the same anchor from a heading as GitHub does.
final class Links {

  private static final Pattern TAG = Pattern.compile("<([a-z][a-z0-9]*)\\s[^>]*>");
  private static final Pattern ATTRIBUTE = Pattern.compile("\\s(id|href|src)=\"([^\"]*)\"");

  private final Path site;
  private final Map<Path, Set<String>> anchors = new HashMap<>();
  private final List<Link> links = new ArrayList<>();

  private Links(Path site) {
    this.site = site;
  }

  /// @param arguments the directory that contains the site's `index.html`
  public static void main(String[] arguments) throws IOException {
    Links links = new Links(Path.of(arguments[0]).toRealPath());
    // Read by name, so that a directory without a site cannot pass.
    links.read(links.site.resolve("index.html"));
    try (Stream<Path> files = Files.walk(links.site)) {
      for (Path page : files.filter(file -> file.toString().endsWith(".html")).toList()) {
        links.read(page);
      }
    }
    Set<String> problems = links.problems();
    if (!problems.isEmpty()) {
      problems.forEach(System.err::println);
      System.exit(1);
    }
    System.out.printf("checked %,d links in %,d pages%n", links.links.size(), links.anchors.size());
  }

  private void read(Path page) throws IOException {
    Set<String> ids = new HashSet<>();
    if (anchors.putIfAbsent(page, ids) != null) {
      return;
    }
    for (MatchResult tag : TAG.matcher(Files.readString(page)).results().toList()) {
      for (MatchResult attribute : ATTRIBUTE.matcher(tag.group()).results().toList()) {
        String value = unescape(attribute.group(2));
        if (attribute.group(1).equals("id")) {
          ids.add(value);
        } else {
          links.add(new Link(page, value, tag.group(1).equals("a")));
        }
      }
    }
  }

  private Set<String> problems() {
    Set<String> problems = new TreeSet<>();
    for (Link link : links) {
      problem(link)
          .ifPresent(text -> problems.add(site.relativize(link.page()) + ": " + link.url() + text));
    }
    return problems;
  }

  private Optional<String> problem(Link link) {
    URI url;
    try {
      url = new URI(link.url());
    } catch (URISyntaxException malformed) {
      return Optional.of(" is not a URL");
    }
    if (url.isAbsolute() || url.getAuthority() != null) {
      return link.clicked() ? Optional.empty() : Optional.of(" is loaded from another host");
    }
    Path file =
        url.getPath().isEmpty()
            ? link.page()
            : link.page().resolveSibling(url.getPath()).normalize();
    // Without a web server, a link to a directory does not open its index.html.
    if (!file.startsWith(site) || !Files.isRegularFile(file)) {
      return Optional.of(" is not a file of the site");
    }
    String anchor = Optional.ofNullable(url.getFragment()).orElse("");
    // Javadoc links a record's type parameter to its @param tag, even if it has none.
    boolean required = !anchor.isEmpty() && !anchor.startsWith("type-param-");
    if (required && !anchors.getOrDefault(file, Set.of()).contains(anchor)) {
      return Optional.of(" names an anchor that does not exist");
    }
    return Optional.empty();
  }

  private static String unescape(String attribute) {
    return attribute.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
  }

  /// @param clicked whether the browser requests it only if the reader clicks it
  private record Link(Path page, String url, boolean clicked) {}
}

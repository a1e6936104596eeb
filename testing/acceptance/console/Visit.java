import com.google.gson.Gson;
import dengine.chaos.browser.Browser;
import dengine.fixtures.process.Launcher;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.nio.file.Path;
import java.util.Collection;
import java.util.stream.Stream;

/// What the parts of the check share.
///
/// @param launcher the command `dengine`
/// @param directory for the files of one part
record Visit(Browser browser, String launcher, Path directory, Path screenshots) {

  /// The settings of a node whose console shows everything.
  ServerConfigBuilder config(String name) {
    return ServerConfig.builder()
        .set("cluster.db_root_dir", directory.resolve(name).toString())
        .set("cluster.listen_address", "127.0.0.1:0")
        .set("monitoring.http_address", "127.0.0.1:0")
        .set("monitoring.console_keys", "true");
  }

  /// Runs `dengine` against a node, and returns its output.
  String command(String endpoint, String... arguments) {
    Stream<String> words = Stream.concat(Stream.of(launcher), Stream.of(arguments));
    return Launcher.program(Stream.concat(words, Stream.of("--timeout=1m")).toList())
        .environment("DENGINE_ENDPOINTS", endpoint)
        .run()
        .requireSuccess()
        .output();
  }

  /// Opens a view as a link does, and loads it even if it is already open.
  void go(String hash) throws Exception {
    browser.evaluate(
        "history.pushState(null, '', '#" + hash + "'); dispatchEvent(new Event('popstate'))");
  }

  /// Replaces the text of the key that is open, without saving it.
  void edit(String value) throws Exception {
    browser.activate("Edit");
    browser.evaluate("document.activeElement.select()");
    browser.type(value);
  }

  /// Waits for a row that starts with a name, and whose cell matches a regular expression.
  void seesCell(String name, String column, String pattern) throws Exception {
    browser.await(
        ("[...document.querySelectorAll('td[data-label=\"%s\"]')].some(cell =>"
                + " cell.parentNode.innerText.startsWith('%s') && /%s/.test(cell.innerText))")
            .formatted(column, name, pattern));
  }

  /// Waits until the view's rows start with exactly these texts, in any order.
  void seesFirstColumn(Collection<String> texts) throws Exception {
    browser.await(
        ("[...document.querySelectorAll('td:first-child')].map(cell => cell.textContent).sort()"
                + ".join('|') === %s.sort().join('|')")
            .formatted(new Gson().toJson(texts)));
  }

  /// Requires that each of these elements takes only one line.
  void requireUnwrapped(String selector) throws Exception {
    browser.sees(selector, "");
    browser.await(
        """
        [...document.querySelectorAll('%s')].every(element => {
          const text = new Range();
          text.selectNodeContents(element);
          return text.getBoundingClientRect().height < 25;
        })\
        """
            .formatted(selector));
  }

  void screenshot(String name) throws Exception {
    browser.screenshot(screenshots.resolve(name + ".png"));
  }

  /// Saves screenshots, and checks that the view fits a phone and follows the color scheme.
  void capture(String name) throws Exception {
    String brightness = "getComputedStyle(document.body).backgroundColor.match(/\\d+/)[0]";
    browser.emulate(1100, 600, "light");
    browser.await(brightness + " > 200");
    screenshot(name);
    browser.emulate(390, 800, "dark");
    browser.await("innerWidth === 390");
    if (browser.emulatesColors()) {
      browser.await(brightness + " < 50");
    }
    screenshot(name + "-phone");
    browser.await(
        "[...document.querySelectorAll('html, .wide, dialog')].every(e => e.scrollWidth <="
            + " e.clientWidth)");
    browser.emulate(1100, 600, "light");
  }

  static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new AssertionError("expected " + expected + " but got " + actual);
    }
  }
}

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dengine.chaos.browser.Browser;
import dengine.chaos.browser.BrowserKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.slf4j.LoggerFactory;

/// Uses the console in a real browser, as an operator would. Started by the script `check`.
final class ConsoleCheck {

  /// Starts its own nodes, and stops them again.
  private interface Part {
    void run(Visit visit) throws Exception;
  }

  private static Map<String, Part> parts() {
    Map<String, Part> parts = new LinkedHashMap<>();
    parts.put("nodes", NodesCheck::run);
    parts.put("members", MembersCheck::run);
    parts.put("backups", BackupsCheck::run);
    parts.put("tls", TlsCheck::run);
    parts.put("keys", KeysCheck::run);
    parts.put("editing", EditingCheck::run);
    parts.put("services", ServiceCheck::run);
    parts.put("rows", RowsCheck::run);
    parts.put("outages", OutageCheck::run);
    // It comes last, because the browser's prompts for a password stay intercepted.
    parts.put("authentication", AuthenticationCheck::run);
    return parts;
  }

  /// @param arguments the browser, the launcher, a scratch directory, one for screenshots, and
  ///     optionally the parts to run
  public static void main(String[] arguments) {
    ((Logger) LoggerFactory.getLogger("ROOT")).setLevel(Level.ERROR);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () ->
                    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
    try {
      System.exit(run(arguments));
    } catch (Throwable failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }

  private static int run(String[] arguments) throws Exception {
    Map<String, Part> parts = parts();
    List<String> chosen = List.of(arguments).subList(4, arguments.length);
    if (!parts.keySet().containsAll(chosen)) {
      System.err.println("The parts are: " + String.join(" ", parts.keySet()));
      return 64;
    }
    parts.keySet().removeIf(name -> !chosen.isEmpty() && !chosen.contains(name));
    BrowserKind kind = BrowserKind.valueOf(arguments[0].toUpperCase(Locale.ROOT));
    if (!kind.isInstalled()) {
      System.out.println("SKIPPED: " + kind.program() + " is not on the PATH");
      return 77;
    }
    Path scratch = Files.createDirectories(Path.of(arguments[2]));
    Path screenshots = Files.createDirectories(Path.of(arguments[3]));
    List<String> failed = new ArrayList<>();
    try (Browser browser = new Browser(kind, scratch)) {
      for (var part : parts.entrySet()) {
        Path directory = Files.createDirectories(scratch.resolve(part.getKey()));
        Visit visit = new Visit(browser, arguments[1], directory, screenshots);
        if (!passes(part.getKey(), part.getValue(), visit)) {
          failed.add(part.getKey());
        }
      }
    }
    String verdict = failed.isEmpty() ? "passed" : "failed " + failed;
    System.out.printf(
        "The console %s in %s. Screenshots are in %s%n", verdict, arguments[0], screenshots);
    return failed.isEmpty() ? 0 : 1;
  }

  private static boolean passes(String name, Part part, Visit visit) throws Exception {
    Browser browser = visit.browser();
    browser.errors.clear();
    browser.emulate(1100, 600, "light");
    try {
      part.run(visit);
      Visit.expect(List.of(), browser.errors);
      System.out.println("passed: " + name);
      return true;
    } catch (Exception | AssertionError failure) {
      failure.printStackTrace();
      visit.screenshot("failed-" + name);
      return false;
    }
  }
}

import dengine.chaos.browser.Browser;
import dengine.server.StandaloneEngine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Deletes the files of continuous backups. Two nodes lose them at once, so that their waits for
/// the extra backup overlap.
record BackupsCheck(Visit visit, Browser browser, Path backups, StandaloneEngine server)
    implements AutoCloseable {

  static void run(Visit visit) throws Exception {
    try (var all = start(visit, "all");
        var archive = start(visit, "archive")) {
      all.awaitArchive();
      archive.awaitArchive();

      Instant deletion = Instant.now().truncatedTo(ChronoUnit.SECONDS);
      all.delete(_ -> true);
      archive.delete(BackupsCheck::isInArchive);

      archive.theBackupThatTheArchiveContinuesIsNamed();
      all.aNoticeStaysWithTheOldestMoment(deletion);
    }
  }

  private static BackupsCheck start(Visit visit, String name) throws Exception {
    Path backups = Files.createDirectories(visit.directory().resolve(name + "-backups"));
    var config =
        visit
            .config(name)
            .set("backup.directory", backups.toString())
            .set("backup.continuous", "true");
    StandaloneEngine server = StandaloneEngine.start(config.build());
    server.engine().waitReady(Browser.TIMEOUT);
    return new BackupsCheck(visit, visit.browser(), backups, server);
  }

  private void open(String hash) throws Exception {
    browser.open("http://" + server.httpAddress().orElseThrow() + "/" + hash);
  }

  private void write() {
    server.engine().client().withDeadline(Browser.TIMEOUT).put("rate", "5");
  }

  private void awaitArchive() throws Exception {
    write();
    Visit.expect(true, Browser.eventually(() -> !files(BackupsCheck::isInArchive).isEmpty()));
    open("");
    visit.seesCell("1", "Details", "archived up to");
    browser.lacks("#banner p", "");
  }

  private static boolean isInArchive(Path file) {
    return file.getParent().getFileName().toString().startsWith("log-");
  }

  private List<Path> files(Predicate<Path> which) throws Exception {
    try (var all = Files.walk(backups)) {
      return all.filter(Files::isRegularFile).filter(which).toList();
    }
  }

  private void delete(Predicate<Path> which) throws Exception {
    for (Path file : files(which)) {
      Files.deleteIfExists(file);
    }
    write();
  }

  /// The first group of a pattern in the node's row of the table of backups.
  private String detail(String pattern) throws Exception {
    visit.seesCell("1", "Details", pattern);
    String details = browser.evaluate("document.querySelector('[data-label=Details]').innerText");
    return Pattern.compile(pattern).matcher(details).results().findFirst().orElseThrow().group(1);
  }

  private void theBackupThatTheArchiveContinuesIsNamed() throws Exception {
    String named = detail("last backup [^:]*: ([^;]*-gap.snap);.*continuing that backup");
    Visit.expect(true, Files.exists(Path.of(named)));
    browser.sees("#banner", "files of the archive were found deleted or moved");
  }

  private void aNoticeStaysWithTheOldestMoment(Instant deletion) throws Exception {
    open("#/keys");
    browser.click("#banner a", "Show the backups");
    // By then, backups and the archive work again.
    visit.seesCell("1", "State", "files lost");
    Instant oldest = Instant.parse(detail("oldest moment that can be restored: ([0-9T:.-]+Z)"));
    Visit.expect(false, oldest.isBefore(deletion));
    browser.sees("#banner", "backups and files of the archive were found deleted or moved");
    visit.capture("backups-lost");
  }

  @Override
  public void close() {
    server.close();
  }
}

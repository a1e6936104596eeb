package v0_7_0;

import dengine.embedded.EmbeddedEngine;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import support.Expect;
import support.Script;
import support.Servers;

/// Finds a change in a continuous backup, and exports the rows as they were just before it.
public final class PointInTime {

  public static void main(String[] arguments) throws IOException, InterruptedException {
    File backups = new File(arguments[0], "backups");
    String address = Servers.freeAddress();
    var settings =
        Guests.settings(arguments[0], address)
            .set("backup.directory", backups.toString())
            .set("backup.continuous", "true");
    try (EmbeddedEngine engine = Guests.start(settings, Guests.SERVICE)) {
      Expect.eventually("a backup exists", () -> backupIn(backups).isPresent());
      engine.service(Guests.SERVICE).submit(Guests.arrival(1, "ada@example.org"));
      engine.service(Guests.SERVICE).submit(new Guests.Annotate(1, "a mistake"));
    }

    Script script = new Script(arguments[0], address);
    String backup = "backups/" + backupIn(backups).orElseThrow();
    List<String> changes = script.run(0, "snapshot changes " + backup).lines().toList();
    Expect.equal(notes(changes.stream()), List.of("\"\"", "\"a mistake\""));
    long before = Long.parseLong(Script.field(changes.get(1), "revision")) - 1;
    script.run(0, "snapshot replay " + backup + " --until " + before + " moment.snap");

    String rows = script.run(0, "service export hotel --backup moment.snap");
    Expect.equal(notes(rows.lines()), List.of("\"\""));
  }

  private static Optional<String> backupIn(File directory) {
    return Stream.ofNullable(directory.list())
        .flatMap(Stream::of)
        .filter(name -> name.endsWith(".snap"))
        .sorted()
        .findFirst();
  }

  private static List<String> notes(Stream<String> lines) {
    return lines.map(line -> Script.field(line, "note")).toList();
  }
}

package v0_8_0;

import dengine.embedded.EmbeddedEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import support.Expect;
import support.Script;
import support.Servers;
import v0_7_0.Guests;
import v0_7_0.Guests.Arrive;
import v0_7_0.Guests.Guest;

/// An operator's script that looks up a row in an index, and exports a table as CSV.
public final class ReportScript {

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String address = Servers.freeAddress();
    Script script = new Script(arguments[0], address);
    try (EmbeddedEngine engine =
        Guests.start(Guests.settings(arguments[0], address), Guests.SERVICE)) {
      engine.service(Guests.SERVICE).submit(new Arrive(1, new Guest("ada", "late")));
      engine.service(Guests.SERVICE).submit(new Arrive(2, new Guest("bob", null)));

      String found = script.call(0, "service rows hotel guests --index email BOB -o json");
      script.call(0, "service export hotel guests --csv guests.csv --for database");

      Expect.equal(Script.field(found, "email"), "\"bob\"");
      Expect.equal(
          Files.readString(Path.of(arguments[0], "guests.csv")).replace("\"", "").lines().toList(),
          List.of("key,email,note", "1,ada,late", "2,bob,"));
    }
  }
}

package v0_8_0;

import dengine.embedded.EmbeddedEngine;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import support.Expect;
import support.Script;
import support.Servers;
import v0_7_0.Guests;

/// A backup has every acknowledged command. After a restore, a service is paused, and its events
/// have new numbers but the same ids.
public final class PausedRestore {

  private record Delivery(long number, String id) {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String directory = arguments[0];
    List<Delivery> deliveries = new CopyOnWriteArrayList<>();
    try (EmbeddedEngine engine =
            Guests.start(Guests.settings(directory, Servers.freeAddress()), Guests.SERVICE);
        OutputStream backup = Files.newOutputStream(Path.of(directory, "backup.snap"))) {
      engine.service(Guests.SERVICE).submit(Guests.arrival(1, "ada@example.org"));
      engine.admin().saveSnapshot(backup);
      consume(engine, deliveries);
      Expect.eventually("the first delivery", () -> deliveries.size() == 1);
    }
    String address = Servers.freeAddress();
    new Script(directory, address)
        .run(0, "snapshot restore backup.snap --dir restored/node --members 1=" + address);

    try (EmbeddedEngine engine =
        Guests.start(Guests.settings(directory + "/restored", address), Guests.SERVICE)) {
      consume(engine, deliveries);
      Expect.that(engine.service(Guests.SERVICE).resume(), "the service was not paused");
      Expect.eventually("the second delivery", () -> deliveries.size() == 2);
    }
    Expect.equal(deliveries.get(1).id, deliveries.get(0).id);
    Expect.that(deliveries.get(1).number > deliveries.get(0).number, "a number has repeated");
  }

  private static void consume(EmbeddedEngine engine, List<Delivery> deliveries) {
    engine
        .service(Guests.SERVICE)
        .consumeWithIds("mail", (event, id) -> deliveries.add(new Delivery(event.number(), id)));
  }
}

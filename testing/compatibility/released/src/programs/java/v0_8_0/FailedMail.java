package v0_8_0;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.Retries;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import support.Expect;
import support.Script;
import support.Servers;
import v0_7_0.Guests;

/// An unordered consumer retries failed events without holding up others, and an operator's script
/// discards the one that can never succeed.
public final class FailedMail {

  private static final long INVALID = 1;
  private static final long DELAYED = 2;

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String address = Servers.freeAddress();
    var settings = Guests.settings(arguments[0], address);
    Script script = new Script(arguments[0], address);
    Map<Long, String> failed = new ConcurrentHashMap<>();
    Set<Long> sent = ConcurrentHashMap.newKeySet();
    try (EmbeddedEngine engine = Guests.start(settings, Guests.SERVICE, Retries.SERVICE)) {
      var hotel = engine.service(Guests.SERVICE);
      hotel.consumeUnordered(
          "mail",
          1,
          (event, eventId) -> {
            long guest = event.value().id();
            if (guest == INVALID || (guest == DELAYED && !failed.containsKey(guest))) {
              failed.put(guest, eventId);
              throw new IOException("the mail was rejected");
            }
            sent.add(guest);
          });
      for (long guest = 1; guest <= 3; guest++) {
        hotel.submit(Guests.arrival(guest, guest + "@example.org"));
      }
      Expect.eventually("the other mails are sent", () -> sent.equals(Set.of(DELAYED, 3L)));

      String id = failed.get(INVALID);
      String before = script.call(0, "service failed-events hotel mail -o json");
      Expect.that(before.contains(id), id + " is not in " + before);
      script.call(0, "service discard-event hotel mail " + id);
      String after = script.call(0, "service failed-events hotel mail -o json");
      Expect.that(!after.contains(id), id + " is still in " + after);
    }
  }
}

package dengine.examples.seats;

import dengine.api.service.CommandRejectedException;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.examples.seats.Seats.Hold;
import java.nio.file.Path;

/// Holds a seat on a single node. A second run finds it taken, because the hold is on disk.
final class SeatsExample {

  private SeatsExample() {}

  public static void main(String[] arguments) {
    var config = EngineConfig.of(Path.of("data"));
    try (var engine = EmbeddedEngine.builder(config).service(Seats.SERVICE).start()) {
      engine.service(Seats.SERVICE).submit(new Hold(12, "ada")); // on any node, and exactly once
      System.out.println("seat 12 is yours");
    } catch (CommandRejectedException taken) {
      System.out.println(taken.getMessage());
    }
  }
}

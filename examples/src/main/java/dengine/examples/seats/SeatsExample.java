package dengine.examples.seats;

import dengine.api.service.CommandRejectedException;
import dengine.embedded.EngineConfig;
import dengine.embedded.ServiceReplica;
import dengine.examples.seats.Seats.Hold;
import java.nio.file.Path;

/// Holds a seat on a single node. A second run finds it taken, because the hold is on disk.
final class SeatsExample {

  private SeatsExample() {}

  public static void main(String[] arguments) {
    try (var node = ServiceReplica.start(EngineConfig.of(Path.of("data")), Seats.SERVICE)) {
      node.submit(new Hold(12)); // works on any node, and is never applied twice
      System.out.println("seat 12 is yours");
    } catch (CommandRejectedException taken) {
      System.out.println(taken.getMessage());
    }
  }
}

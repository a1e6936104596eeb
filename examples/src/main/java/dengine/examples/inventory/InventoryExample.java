package dengine.examples.inventory;

import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.embedded.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Runs one of three nodes. Start each in a separate terminal, with its ID as the argument.
final class InventoryExample {
  private InventoryExample() {}

  public static void main(String[] arguments) throws IOException {
    int id = Integer.parseInt(arguments[0]);
    List<MemberAddress> members =
        List.of(
            MemberAddress.voter(1, "127.0.0.1:9181"),
            MemberAddress.voter(2, "127.0.0.1:9182"),
            MemberAddress.voter(3, "127.0.0.1:9183"));
    try (var node = Replica.start(EngineConfig.of(id, members, Path.of("data" + id)), Stock::new)) {
      node.waitReady(Duration.ofMinutes(1));
      node.submit(new Stock.Change("tea", 5)); // on any node, applied exactly once
      long tea = node.read(stock -> stock.count("tea")); // linearizable
      System.out.println(tea + " tea in stock; press Enter to stop");
      var unused = System.in.read();
    }
  }
}

package dengine.examples;

import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.embedded.EmbeddedEngine;
import java.nio.file.Path;
import java.time.Duration;

/// Transfers money between two accounts in an atomic transaction.
final class TransactionExample {

  private TransactionExample() {}

  /// Transfers an amount, and retries if a concurrent transfer changed either account.
  static void transfer(Client client, String from, String to, int amount) {
    boolean done = false;
    while (!done) {
      KeyValue payer = client.get(from).orElseThrow();
      KeyValue payee = client.get(to).orElseThrow();
      Transaction transfer =
          Transaction.when(Condition.unchanged(payer), Condition.unchanged(payee))
              .then(
                  Operation.put(from, String.valueOf(Integer.parseInt(payer.text()) - amount)),
                  Operation.put(to, String.valueOf(Integer.parseInt(payee.text()) + amount)));
      done = client.commit(transfer).succeeded(); // false if either account has changed
    }
  }

  public static void main(String[] arguments) {
    try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of("data"))) {
      engine.waitReady(Duration.ofSeconds(5));
      Client client = engine.client();
      client.put("ada", "100");
      client.put("bob", "100");
      transfer(client, "ada", "bob", 10);
      System.out.println(
          "ada "
              + client.get("ada").map(KeyValue::text)
              + " bob "
              + client.get("bob").map(KeyValue::text));
    }
  }
}

package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import java.util.Optional;

/// A number that many programs change:
///
/// ```java
/// long next = DistributedCounter.of(client, "invoices").add(1);
/// ```
///
/// It is stored as text, so that people and other programs can read and set it.
public final class DistributedCounter {

  private final Client client;
  private final Bytes key;

  private DistributedCounter(Client client, Bytes key) {
    this.client = client;
    this.key = key;
  }

  /// The counter of this name; it begins with 0.
  ///
  /// @param client any client of the cluster; it is not closed
  /// @param name any text of up to 1024 bytes; the key is `/counters/name`
  public static DistributedCounter of(Client client, String name) {
    return new DistributedCounter(client, Bytes.of("/counters/" + RecipeKeys.segment(name)));
  }

  /// The present number, linearizable.
  public long get() {
    return client.get(key).map(DistributedCounter::number).orElse(0L);
  }

  /// Adds to the number, and returns the sum.
  ///
  /// @param delta negative to subtract
  /// @throws dengine.api.OutcomeUnknownException if it may have been added, or not
  /// @throws ArithmeticException if the sum is no `long`; the number stays as it is
  public long add(long delta) {
    for (; ; ) {
      Optional<KeyValue> present = client.get(key);
      long sum = Math.addExact(present.map(DistributedCounter::number).orElse(0L), delta);
      Bytes next = Bytes.of(Long.toString(sum));
      if (client.compareAndSwap(key, present.map(KeyValue::value), next).succeeded()) {
        return sum;
      }
    }
  }

  private static long number(KeyValue stored) {
    try {
      return Long.parseLong(stored.text().strip());
    } catch (NumberFormatException e) {
      throw new InvalidRequestException(
          "the value of " + stored.key() + " is no whole number: " + stored.value());
    }
  }
}

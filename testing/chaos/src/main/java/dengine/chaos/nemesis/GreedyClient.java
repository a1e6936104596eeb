package dengine.chaos.nemesis;

import dengine.api.Bytes;
import dengine.api.DEngineException;
import dengine.api.KeyRange;
import dengine.api.QuotaExceededException;
import dengine.api.RateLimitedException;
import dengine.chaos.cluster.TestClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// A client that exhausts the data quota, so that other writes are rejected. Not thread-safe.
public final class GreedyClient implements AutoCloseable {

  private static final String PREFIX = "/greedy/";
  private static final int LARGEST_VALUE = 256 << 10;
  private static final int SMALL_VALUE = 1 << 10;
  private static final long PAUSE_MILLIS = 10;

  /// The quota stays full until the other clients have met so many refusals, or for [#MAX_FULL].
  private static final int REFUSALS = 50;

  private static final Duration MAX_FULL = Duration.ofSeconds(4);

  private final TestClient.Delegating cluster;
  private final long quotaBytes;
  private final LongSupplier refusals;
  private int keys;
  private long storedBytes;
  private Optional<String> failure = Optional.empty();

  /// @param cluster is closed with this
  /// @param quotaBytes the limit of each node
  /// @param refusals how many writes of other clients the quota has refused so far
  public GreedyClient(TestClient.Delegating cluster, long quotaBytes, LongSupplier refusals) {
    this.cluster = cluster;
    this.quotaBytes = quotaBytes;
    this.refusals = refusals;
  }

  /// Writes ever smaller values until there is no room for a small one.
  ///
  /// @return whether it got that far
  boolean fill(BooleanSupplier running) throws InterruptedException {
    return takeRoom(LARGEST_VALUE, SMALL_VALUE, running);
  }

  /// Takes the last bytes, and the room that the deletes of others leave.
  void keepFull(BooleanSupplier running) throws InterruptedException {
    long enough = refusals.getAsLong() + REFUSALS;
    long end = System.nanoTime() + MAX_FULL.toNanos();
    BooleanSupplier wanted =
        () -> running.getAsBoolean() && refusals.getAsLong() < enough && System.nanoTime() < end;
    while (takeRoom(SMALL_VALUE, 1, wanted)) {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  private boolean takeRoom(int mostBytes, int leastBytes, BooleanSupplier wanted)
      throws InterruptedException {
    int bytes = mostBytes;
    while (bytes >= leastBytes && wanted.getAsBoolean() && failure.isEmpty()) {
      if (isRefused(bytes)) {
        bytes /= 4;
      }
    }
    return bytes < leastBytes;
  }

  private boolean isRefused(int bytes) throws InterruptedException {
    try {
      cluster.put(Bytes.of(PREFIX + keys++), Bytes.wrap(new byte[bytes]));
      storedBytes += bytes;
    } catch (RateLimitedException noRoom) {
      return true; // for good, or as long as writes are under way
    } catch (DEngineException otherFault) {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
    if (storedBytes > quotaBytes) {
      failure = Optional.of("a quota of %d bytes let %d in".formatted(quotaBytes, storedBytes));
    }
    return false;
  }

  /// Deletes all that it has written.
  ///
  /// @return whether that was acknowledged
  boolean free() {
    storedBytes = 0; // also if the outcome is unknown
    try {
      var _ = cluster.ask(client -> client.deleteRange(KeyRange.prefix(PREFIX)));
      return true;
    } catch (QuotaExceededException full) {
      failure = Optional.of("a full quota refused a delete: " + full.getMessage());
      return false;
    } catch (DEngineException otherFault) {
      return false;
    }
  }

  /// What the quota did wrong.
  public Optional<String> failure() {
    return failure;
  }

  @Override
  public void close() {
    cluster.close();
  }
}

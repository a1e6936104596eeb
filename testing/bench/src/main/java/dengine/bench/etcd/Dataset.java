package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.bench.measure.Payload;
import java.io.IOException;
import java.util.Locale;

/// Numbered entries of 1 KB. Each value is incompressible, and can be computed from its number.
enum Dataset {
  /// Keys sort in the order of their numbers.
  ASCENDING(1),

  /// Consecutive numbers have distant keys.
  RANDOM(618_033_989);

  static final int KEYS_PER_MB = 1000;

  /// All keys sort from this key up to [#END].
  static final String START = "d";

  static final String END = "e";

  private static final int VALUE_BYTES = 990;
  private static final long KEY_SPACE = 1_000_000_000;
  private static final int KEYS_PER_ATTEMPT = 200_000;
  private static final int MAX_ATTEMPTS = 4;

  /// Values are slices of this.
  private static final ByteString NOISE = ByteString.copyFrom(Payload.random(16 << 20));

  /// Has no common factor with [#KEY_SPACE], so that all keys differ.
  private final long stride;

  Dataset(long stride) {
    this.stride = stride;
  }

  String key(int number) {
    return START + Long.toString(KEY_SPACE + number * stride % KEY_SPACE).substring(1);
  }

  static ByteString value(int number) {
    int at = (int) (number * 2_654_435_761L % (NOISE.size() - VALUE_BYTES));
    return NOISE.substring(at, at + VALUE_BYTES);
  }

  /// The cost of a load.
  ///
  /// @param seconds the time until the last write was acknowledged
  /// @param idleSeconds the further time until the background work had ended
  /// @param amplification the bytes that each running node wrote to disk per byte loaded
  record Cost(double seconds, double idleSeconds, double amplification) {
    String describe() {
      return String.format(
          Locale.ROOT,
          "loaded in %.1f s, idle %.0f s later, %.2f bytes written per byte and node",
          seconds,
          idleSeconds,
          amplification);
    }
  }

  /// Stores the entries from `from` up to `to`, and waits for the background work to end.
  Cost load(ServerCluster cluster, int from, int to, int putsPerTransaction)
      throws IOException, InterruptedException {
    long before = cluster.bytesWritten();
    long start = System.nanoTime();
    for (int first = from; first < to; first += KEYS_PER_ATTEMPT) {
      store(cluster, first, Math.min(to, first + KEYS_PER_ATTEMPT), putsPerTransaction);
    }
    long loaded = System.nanoTime();
    cluster.awaitIdle();
    double megabytes = (cluster.bytesWritten() - before) / 1e6 / cluster.running();
    return new Cost(
        (loaded - start) / 1e9,
        (System.nanoTime() - loaded) / 1e9,
        megabytes * KEYS_PER_MB / (to - from));
  }

  /// Retries, so that one election does not end a long run.
  private void store(ServerCluster cluster, int from, int to, int putsPerTransaction)
      throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      EtcdCalls calls = new EtcdCalls(cluster.channel(cluster.leader()), ServerCluster.PATIENCE);
      try {
        calls.fill(from, to, putsPerTransaction, this::key, Dataset::value);
        return;
      } catch (IllegalStateException failure) {
        if (attempt == MAX_ATTEMPTS) {
          throw failure;
        }
        System.out.printf(
            "    %s: loading %d keys again: %s%n", cluster.name(), to - from, failure.getMessage());
      }
    }
  }
}

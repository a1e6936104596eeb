package dengine.chaos.workload;

import dengine.api.Bytes;
import dengine.api.DEngineException;
import dengine.chaos.cluster.Await;
import dengine.chaos.cluster.ClusterUnderTest;
import dengine.chaos.cluster.TestClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Recorder;
import org.awaitility.core.ConditionTimeoutException;

/// Clients that overwrite a bounded number of keys with values of one size, each with one write at
/// a time, until it is closed. The log grows, the state does not. For any number of threads.
public final class OverwriteWorkload implements AutoCloseable {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final List<Thread> threads = new ArrayList<>();
  private final List<TestClient> clients = new ArrayList<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private final Recorder latencies = new Recorder(3);
  private final int keys;
  private final int valueBytes;
  private final AtomicLong number = new AtomicLong();
  private volatile String lastFailure = "none";
  private volatile boolean paused;
  private volatile boolean running = true;
  private volatile long startNanos = System.nanoTime();
  private volatile long startCount;

  /// What was measured in an interval.
  ///
  /// @param perSecond acknowledged writes
  /// @param p99Millis 99th percentile of the latencies of acknowledged writes
  public record Interval(double perSecond, double p99Millis) {}

  private OverwriteWorkload(int keys, int valueBytes) {
    this.keys = keys;
    this.valueBytes = valueBytes;
  }

  /// Starts this many clients, each with a connection of its own.
  public static OverwriteWorkload start(
      ClusterUnderTest cluster, int clients, int keys, int valueBytes) {
    OverwriteWorkload workload = new OverwriteWorkload(keys, valueBytes);
    for (int i = 0; i < clients; i++) {
      TestClient client = cluster.connect();
      workload.clients.add(client);
      Random random = new Random(i);
      workload.threads.add(
          Thread.ofVirtual().name("writer-" + i).start(() -> workload.write(client, random)));
    }
    return workload;
  }

  private void write(TestClient client, Random random) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value); // cannot be compressed on the way
    while (running) {
      if (paused) {
        LockSupport.parkNanos(PAUSE_NANOS);
        continue;
      }
      Bytes key = Bytes.of("large-%09d".formatted(number.getAndIncrement() % keys));
      value[random.nextInt(valueBytes)]++;
      long start = System.nanoTime();
      try {
        client.put(key, Bytes.of(value));
        latencies.recordValue(System.nanoTime() - start);
        acknowledged.incrementAndGet();
      } catch (DEngineException tryAgain) {
        lastFailure = tryAgain.toString();
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  /// Stops the clients for a while, or lets them go on.
  public void pause(boolean whether) {
    paused = whether;
  }

  /// The exception of the last write that failed, or `none`.
  public String lastFailure() {
    return lastFailure;
  }

  /// Bytes of the values of all acknowledged writes.
  public long bytes() {
    return acknowledged.get() * valueBytes;
  }

  /// Ends an interval and begins the next one.
  public Interval takeInterval() {
    long now = System.nanoTime();
    long count = acknowledged.get();
    double seconds = (now - startNanos) / 1e9;
    double p99 = latencies.getIntervalHistogram().getValueAtPercentile(99) / 1e6;
    Interval interval = new Interval((count - startCount) / seconds, p99);
    startNanos = now;
    startCount = count;
    return interval;
  }

  /// Waits until this many more bytes are written.
  public void awaitBytes(long more, Duration patience) {
    long enough = bytes() + more;
    try {
      Await.await(more + " more bytes to be written", patience).until(() -> bytes() >= enough);
    } catch (ConditionTimeoutException tooSlow) {
      throw new IllegalStateException("the last failed write: " + lastFailure, tooSlow);
    }
  }

  @Override
  public void close() {
    running = false;
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    clients.forEach(TestClient::close);
  }
}

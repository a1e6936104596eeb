package dengine.grpc.call;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntSupplier;
import java.util.function.ObjLongConsumer;

/// Counts the client requests of all protocols on one port. Thread-safe.
public final class RequestCounter {

  private final LongAdder requests = new LongAdder();
  private final LongAdder writes = new LongAdder();
  private final LongAdder writeNanos = new LongAdder();
  private final List<IntSupplier> watches = new CopyOnWriteArrayList<>();
  private volatile ObjLongConsumer<TimedRequest> listener = (unused, unusedNanos) -> {};

  /// Sets the listener for completed requests and their latency in nanoseconds. It runs on the
  /// thread that completes the request.
  public void onCompletion(ObjLongConsumer<TimedRequest> completed) {
    listener = completed;
  }

  /// Reports a request that has succeeded or failed.
  public void completed(TimedRequest request, long latencyNanos) {
    listener.accept(request, latencyNanos);
  }

  /// Counts a read or write on arrival.
  public void countRequest() {
    requests.increment();
  }

  /// Counts an acknowledged write.
  public void countWrite(long latencyNanos) {
    writes.increment();
    writeNanos.add(latencyNanos);
  }

  /// Includes one protocol's open watches in [#activity].
  public void includeWatches(IntSupplier open) {
    watches.add(open);
  }

  /// The counts so far.
  public ServiceActivity activity() {
    int open = watches.stream().mapToInt(IntSupplier::getAsInt).sum();
    return new ServiceActivity(requests.sum(), writes.sum(), writeNanos.sum(), open);
  }
}

package dengine.operations;

import dengine.engine.Node;
import dengine.grpc.call.TimedRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ObjLongConsumer;

/// Passes the latency of each client request to the metrics, and slow requests to the
/// [SlowRequestLog]. Thread-safe.
public final class RequestLatency implements ObjLongConsumer<TimedRequest> {
  private final List<ObjLongConsumer<TimedRequest>> listeners = new CopyOnWriteArrayList<>();
  private final long thresholdNanos;
  private final SlowRequestLog log;

  /// @param threshold zero if no request counts as slow
  RequestLatency(Node node, Duration threshold) {
    this.thresholdNanos = threshold.isZero() ? Long.MAX_VALUE : threshold.toNanos();
    this.log = new SlowRequestLog(node.id(), () -> node.condition().leader(), node.writeStages());
  }

  /// Adds a listener for each request and its latency in nanoseconds. It must not block.
  public void listen(ObjLongConsumer<TimedRequest> listener) {
    listeners.add(listener);
  }

  /// Whether a request with this latency counts as slow.
  public boolean isSlow(long nanos) {
    return nanos > thresholdNanos;
  }

  @Override
  public void accept(TimedRequest request, long nanos) {
    if (isSlow(nanos)) {
      log.report(request, nanos, System.nanoTime());
    }
    for (int i = 0; i < listeners.size(); i++) {
      listeners.get(i).accept(request, nanos);
    }
  }
}

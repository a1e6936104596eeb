package dengine.server;

import dengine.engine.Node;
import dengine.engine.latency.LatencyBuckets;
import dengine.grpc.call.TimedRequest;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;

/// Records the latency of client requests, and passes slow ones to the [SlowRequestLog].
/// Thread-safe.
final class RequestLatency implements ObjLongConsumer<TimedRequest> {
  private record Timers(Timer reads, Timer writes) {}

  private final Timers nativeTimers;
  private final Timers etcdTimers;
  private final Counter slow;
  private final long thresholdNanos;
  private final SlowRequestLog log;

  /// @param threshold zero if no request counts as slow
  RequestLatency(MeterRegistry registry, Tags tags, Node node, Duration threshold) {
    this.nativeTimers = timers(registry, tags.and("protocol", "native"));
    this.etcdTimers = timers(registry, tags.and("protocol", "etcd"));
    this.slow =
        Counter.builder("dengine.request.slow")
            .tags(tags)
            .description("requests that took longer than `monitoring.slow_request_threshold`")
            .register(registry);
    this.thresholdNanos = threshold.isZero() ? Long.MAX_VALUE : threshold.toNanos();
    this.log =
        new SlowRequestLog(
            node.identity().nodeId(), () -> node.condition().leader(), node.writeStages());
  }

  @Override
  public void accept(TimedRequest request, long nanos) {
    if (nanos > thresholdNanos) {
      slow.increment();
      log.report(request, nanos, System.nanoTime());
    }
    Timers timers =
        switch (request.protocol()) {
          case NATIVE -> nativeTimers;
          case ETCD -> etcdTimers;
        };
    (request.isWrite() ? timers.writes : timers.reads).record(nanos, TimeUnit.NANOSECONDS);
  }

  private static Timers timers(MeterRegistry registry, Tags tags) {
    return new Timers(
        timer(registry, tags.and("kind", "read")), timer(registry, tags.and("kind", "write")));
  }

  private static Timer timer(MeterRegistry registry, Tags tags) {
    return Timer.builder("dengine.request.duration")
        .tags(tags)
        .description(
            "time to serve a request, successful or not, by protocol (native, etcd) and kind"
                + " (read, write)")
        .serviceLevelObjectives(LatencyBuckets.bounds())
        .register(registry);
  }
}

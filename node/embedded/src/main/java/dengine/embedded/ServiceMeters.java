package dengine.embedded;

import dengine.machine.service.ServiceEndpoint;
import dengine.machine.service.ServiceMonitor;
import dengine.machine.service.ServiceSummary;
import dengine.tables.TableService;
import java.util.List;

/// The meters of a service's timers, events and remote callers.
final class ServiceMeters {
  private ServiceMeters() {}

  /// The meters of a transactional service have its name as a tag.
  static void bindTables(Meters<EmbeddedEngine> engine, List<TableService<?, ?>> services) {
    for (int i = 0; i < services.size(); i++) {
      int index = i;
      Meters<TableService<?, ?>> service =
          engine
              .tagged("service", services.get(i).types().name())
              .of(running -> running.tables().all().get(index));
      bind(service.of(running -> running));
      service.gauge(
          "dengine.service.timers.failed",
          "pending timers that have failed, and are being retried",
          running -> running.activity().summary().failedTimers());
      service.gauge(
          "dengine.service.handlers.stuck",
          "threads on this node that have overrun a handler's time limit, and are still running",
          TableService::stuckThreads);
    }
  }

  static void bind(Meters<ServiceEndpoint<?, ?>> service) {
    Meters<ServiceMonitor> activity = service.of(ServiceEndpoint::activity);
    Meters<ServiceSummary> state = activity.of(ServiceMonitor::summary);
    state.gauge("dengine.service.timers", "pending timers", ServiceSummary::timers);
    state.gauge(
        "dengine.service.timers.size",
        Meters.BYTES,
        "memory of the pending timers; commands are rejected above `Service.maxTimerBytes`",
        ServiceSummary::timerBytes);
    activity.counter(
        "dengine.service.timers.fired",
        "timers that have fired on this node, including in a replay of the log",
        ServiceMonitor::timersFired);
    state.gauge(
        "dengine.service.feed.last", "the number of the newest event", ServiceSummary::lastEvent);
    state.gauge(
        "dengine.service.feed.size",
        Meters.BYTES,
        "memory of the events in the feed; above 32 MiB, a consumer is behind and commands are"
            + " rejected",
        ServiceSummary::feedBytes);
    state.gauge(
        "dengine.service.consumer.lag",
        "events that the slowest consumer has yet to process",
        ServiceSummary::consumerLag);
    activity.counter(
        "dengine.service.consumer.failures",
        "exceptions that consumers threw on this node",
        ServiceMonitor::consumerFailures);
    service.gauge(
        "dengine.service.subscribers",
        "open subscriptions on this node, local and remote",
        running -> running.worker().subscribers());
    state.gauge(
        "dengine.service.callers",
        "remote callers that the cluster remembers for deduplication",
        ServiceSummary::callers);
    activity.counter(
        "dengine.service.failures",
        "commands and timers for which the service threw an unexpected exception on this node",
        ServiceMonitor::failures);
  }
}

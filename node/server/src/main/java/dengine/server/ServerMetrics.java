package dengine.server;

import dengine.grpc.service.ClientServices;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The metrics that a server adds to those of its engine: remote client requests, the process and
/// the JVM.
///
/// @param node the tag that all meters of a node have
record ServerMetrics(Tags node, ClientServices services) implements MeterBinder {

  @Override
  public void bindTo(MeterRegistry registry) {
    bindRequests(registry);
    bindProcess(registry);
  }

  private void bindRequests(MeterRegistry registry) {
    FunctionCounter.builder("dengine.client.requests", services, s -> s.activity().requests())
        .tags(node)
        .description("client reads and writes received over the network")
        .register(registry);
    FunctionTimer.builder(
            "dengine.client.writes",
            services,
            s -> s.activity().writes(),
            s -> s.activity().writeNanos(),
            TimeUnit.NANOSECONDS)
        .tags(node)
        .description(
            "number of acknowledged writes, and their total time from arrival to"
                + " acknowledgement")
        .register(registry);
  }

  private void bindProcess(MeterRegistry registry) {
    List.of(
            new JvmMemoryMetrics(node),
            new JvmThreadMetrics(node),
            new ProcessorMetrics(node),
            new FileDescriptorMetrics(node),
            new UptimeMetrics(node))
        .forEach(meters -> meters.bindTo(registry));
    // Micrometer's own garbage collection meters appear with the first collection, and keep a
    // listener in the virtual machine. These exist from the start and leave nothing to clean up.
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      FunctionTimer.builder(
              "jvm.gc.collection",
              collector,
              GarbageCollectorMXBean::getCollectionCount,
              GarbageCollectorMXBean::getCollectionTime,
              TimeUnit.MILLISECONDS)
          .tags(node.and("gc", collector.getName()))
          .description("number and total duration of garbage collections")
          .register(registry);
    }
  }
}

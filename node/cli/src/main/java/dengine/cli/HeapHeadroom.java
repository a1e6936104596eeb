package dengine.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import javax.management.NotificationEmitter;

/// Keeps a fixed amount of a server's heap free. G1 only accepts percentages, and one that suits a
/// large store makes a small heap shrink and grow with every collection.
final class HeapHeadroom {

  /// In MiB. The launcher sets it together with the collector's options.
  private static final String PROPERTY = "dengine.heap.headroom";

  private static final int MIN_PERCENT = 10;
  private static final int TOLERANCE_PERCENT = 8;

  private HeapHeadroom() {}

  static void keepIfConfigured() {
    long bytes = Long.getLong(PROPERTY, 0) << 20;
    if (bytes <= 0) {
      return;
    }
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (collector instanceof NotificationEmitter emitter) {
        emitter.addNotificationListener((_, _) -> adjust(jvm, bytes), null, null);
      }
    }
  }

  private static void adjust(HotSpotDiagnosticMXBean jvm, long headroom) {
    long used = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    int free = Math.clamp(100 * headroom / (used + headroom), MIN_PERCENT, 70);
    jvm.setVMOption("MinHeapFreeRatio", "0"); // it must never exceed the maximum
    jvm.setVMOption("MaxHeapFreeRatio", String.valueOf(free + TOLERANCE_PERCENT));
    jvm.setVMOption("MinHeapFreeRatio", String.valueOf(free));
  }
}

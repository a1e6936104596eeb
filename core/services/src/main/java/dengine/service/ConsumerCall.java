package dengine.service;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A consumer that is processing an event. Its commands help to drain its service's feed, so a
/// full feed must not hold them back for good; see [CommandType]. Thread-safe.
public record ConsumerCall(
    ServiceMonitor service, String name, BooleanSupplier isRunning, Basis basis) {
  /// Why a command counts as the consumer's.
  public enum Basis {
    OWN_THREAD,

    /// It comes from another thread, and so may be a producer's.
    PRESUMED,

    /// The same, but it is one of the first after a failure, which count at any size of the feed.
    EXEMPT
  }

  /// A presumed command counts as a consumer's until the feed has so many times its limit.
  public static final int PRESUMED_LIMITS = 4;

  private static final ThreadLocal<@Nullable ConsumerCall> CURRENT = new ThreadLocal<>();

  /// The consumer that is running on this thread; null if none is.
  static @Nullable ConsumerCall current() {
    return CURRENT.get();
  }

  /// Whether the command stops counting as the consumer's at [#PRESUMED_LIMITS].
  public boolean isPresumed() {
    return basis == Basis.PRESUMED;
  }

  ConsumerCall with(Basis other) {
    return new ConsumerCall(service, name, isRunning, other);
  }

  /// Begins an attempt on this thread. It may well fail for another reason than the last one.
  void begin() {
    service.awaitedFeeds.remove(name);
    CURRENT.set(this);
  }

  static void end() {
    CURRENT.remove();
  }

  /// Whether this consumer may publish to a feed that is [jammed][ServiceMonitor#isJammed]. It may
  /// if that feed is waiting for it, directly or through other jammed feeds. Otherwise the consumer
  /// now waits for that feed.
  public boolean passes(ServiceMonitor jammed) {
    Set<ServiceMonitor> seen = new HashSet<>(List.of(jammed));
    Deque<ServiceMonitor> feeds = new ArrayDeque<>(seen);
    for (ServiceMonitor feed = feeds.poll(); feed != null; feed = feeds.poll()) {
      for (String slowest : feed.summary().slowestConsumers()) {
        if (feed.equals(service) && slowest.equals(name)) {
          service.awaitedFeeds.remove(name);
          return true;
        }
        ServiceMonitor awaited = feed.awaitedFeeds.get(slowest);
        if (awaited != null && awaited.isJammed() && seen.add(awaited)) {
          feeds.add(awaited);
        }
      }
    }
    service.awaitedFeeds.put(name, jammed);
    return false;
  }
}

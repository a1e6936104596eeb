package dengine.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;

/// Whether the application is ready and alive, according to its availability events.
///
/// Spring Boot reports readiness only after all runners have returned, and a runner may be a worker
/// loop. An application that reports nothing within a timeout therefore counts as ready.
///
/// Thread-safe. Each field is volatile, so that a probe never waits for the application.
final class ReportedAvailability {

  private final ApplicationContext context;
  private final Duration timeout;

  /// The value of [System#nanoTime] at [#startWaiting].
  private volatile @Nullable Long waitingSince;

  private volatile @Nullable ReadinessState readiness;
  private volatile boolean broken;

  ReportedAvailability(ApplicationContext context, Duration timeout) {
    this.context = context;
    this.timeout = isAnnounced(context) ? timeout : Duration.ZERO;
  }

  /// Only a `SpringApplication` announces that it is ready, and only it defines this bean.
  static boolean isAnnounced(ApplicationContext context) {
    return context.containsLocalBean("springApplicationArguments");
  }

  /// Starts the timeout, unless it has already started.
  void startWaiting() {
    if (waitingSince == null) {
      waitingSince = System.nanoTime();
    }
  }

  Duration timeout() {
    return timeout;
  }

  void record(AvailabilityChangeEvent<?> event) {
    // The events of child contexts arrive here too, and a child may be ready before its parent.
    boolean fromChild =
        event.getSource() instanceof ApplicationContext source && !source.equals(context);
    if (fromChild && waitingSince == null) {
      return;
    }
    if (event.getState() instanceof ReadinessState state) {
      readiness = state;
    } else if (event.getState() instanceof LivenessState state) {
      broken = state == LivenessState.BROKEN;
    }
  }

  boolean isReady() {
    ReadinessState reported = readiness;
    if (reported != null) {
      return reported == ReadinessState.ACCEPTING_TRAFFIC;
    }
    Long since = waitingSince;
    return since != null && Duration.ofNanos(System.nanoTime() - since).compareTo(timeout) >= 0;
  }

  boolean isRefusing() {
    return readiness == ReadinessState.REFUSING_TRAFFIC;
  }

  boolean isBroken() {
    return broken;
  }
}

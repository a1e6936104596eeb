package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/// Registers the application for service discovery while its web server runs, it accepts traffic
/// and it is healthy. In the default phase, it starts after the web server and stops before the
/// graceful shutdown.
final class AutoRegistration
    implements AutoServiceRegistration,
        SmartLifecycle,
        ApplicationListener<AvailabilityChangeEvent<?>> {

  private static final System.Logger LOG = System.getLogger(AutoRegistration.class.getName());

  private final CloudServiceRegistry registry;
  private final LocalRegistration registration;
  private final ApplicationHealth health;
  private final Duration healthInterval;

  // Guarded by `this`, so that concurrent events and checks leave the latest condition.
  private boolean ready;
  private boolean broken;

  /// Null unless this is running.
  private @Nullable HealthMonitor monitor;

  /// @param healthInterval zero to ignore the health
  /// @param ready the readiness until the first event
  AutoRegistration(
      CloudServiceRegistry registry,
      LocalRegistration registration,
      ApplicationHealth health,
      Duration healthInterval,
      boolean ready) {
    if (healthInterval.isNegative()) {
      throw invalid(
          "dengine.discovery.health-interval",
          healthInterval,
          "permitted: more than 0, or 0 to ignore the health");
    }
    this.registry = registry;
    this.registration = registration;
    this.health = health;
    this.healthInterval = healthInterval;
    this.ready = ready;
  }

  @Override
  public void start() {
    boolean named = !registration.getServiceId().isBlank();
    if (!named || !registration.hasPort()) {
      String reason =
          named
              ? "no web server is listening, so there is no address to register"
              : "spring.application.name is not set";
      LOG.log(System.Logger.Level.INFO, "event=registration-skipped reason=\"{0}\"", reason);
      return;
    }
    registration.condition(InstanceStatus.OUT_OF_SERVICE);
    try {
      registry.register(registration);
    } catch (IllegalArgumentException rejected) {
      String address = registration.getHost() + ":" + registration.getPort();
      throw invalid("dengine.discovery.host and .port", address, rejected);
    }
    synchronized (this) {
      monitor = new HealthMonitor(health, healthInterval, this::update);
      update();
    }
  }

  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<?> event) {
    if (event.getState() instanceof ReadinessState readiness) {
      ready = readiness == ReadinessState.ACCEPTING_TRAFFIC;
    } else if (event.getState() instanceof LivenessState liveness) {
      broken = liveness == LivenessState.BROKEN;
    }
    update();
  }

  private synchronized void update() {
    if (monitor == null) {
      return;
    }
    if (broken) {
      registration.condition(InstanceStatus.DOWN);
    } else if (!ready) {
      registration.condition(InstanceStatus.OUT_OF_SERVICE);
    } else if (healthInterval.isZero()) {
      registration.condition(InstanceStatus.UP);
    } else {
      monitor.start(); // not sooner, because failures during the warm-up would delay it
      registration.condition(monitor.verdict());
    }
    registry.refresh(registration);
  }

  @Override
  public void stop() {
    HealthMonitor running;
    synchronized (this) {
      running = monitor;
      monitor = null;
    }
    if (running != null) {
      registry.deregister(registration);
      running.close();
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return monitor != null;
  }
}

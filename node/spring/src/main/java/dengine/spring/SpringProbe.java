package dengine.spring;

import dengine.embedded.ApplicationProbe;
import java.time.Duration;
import java.util.Optional;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.SmartApplicationListener;

/// Reports the application's state to the HTTP probes of its nodes. Thread-safe.
final class SpringProbe implements ApplicationProbe, SmartApplicationListener {

  private final ApplicationContext context;
  private final ReportedAvailability availability;
  private volatile boolean closing;

  SpringProbe(ApplicationContext context, Duration readinessTimeout) {
    this.context = context;
    this.availability = new ReportedAvailability(context, readinessTimeout);
  }

  @Override
  public Optional<String> notReadyReason() {
    if (closing) {
      return Optional.of("the application is shutting down");
    }
    if (availability.isRefusing()) {
      return Optional.of("the application refuses traffic");
    }
    return availability.isReady() ? notLiveReason() : Optional.of("the application is starting");
  }

  @Override
  public Optional<String> notLiveReason() {
    return availability.isBroken()
        ? Optional.of("the application reports that it is broken")
        : Optional.empty();
  }

  /// First, because a listener of the application may never return.
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
    return AvailabilityChangeEvent.class.isAssignableFrom(type)
        || type == ApplicationStartedEvent.class
        || type == ContextRefreshedEvent.class
        || type == ContextClosedEvent.class;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event instanceof AvailabilityChangeEvent<?> change) {
      availability.record(change);
    } else if (event instanceof ContextClosedEvent && context.equals(event.getSource())) {
      closing = true;
    } else if (endsStartup(event)) {
      availability.startWaiting();
    }
  }

  /// Not for a child context, such as the management context, which starts before its parent has.
  private boolean endsStartup(ApplicationEvent event) {
    if (event instanceof ApplicationStartedEvent started) {
      return context.equals(started.getApplicationContext());
    }
    return event instanceof ContextRefreshedEvent
        && context.equals(event.getSource())
        && !ReportedAvailability.isAnnounced(context);
  }
}

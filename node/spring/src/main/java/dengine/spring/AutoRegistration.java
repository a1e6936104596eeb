package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;
import static java.util.Objects.requireNonNullElse;

import dengine.api.InvalidRequestException;
import dengine.recipes.ServiceRegistration;
import dengine.recipes.ServiceRegistry;
import java.net.InetAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/// Registers the application for service discovery while its web server runs. In the default phase,
/// it starts after the web server and stops before the graceful shutdown. It reads the port from
/// `local.server.port`, because the web server's event has different packages in Spring Boot 3.5
/// and 4.
final class AutoRegistration implements AutoServiceRegistration, SmartLifecycle {

  private static final System.Logger LOG = System.getLogger(AutoRegistration.class.getName());

  private final ServiceRegistry registry;
  private final DEngineProperties.Discovery settings;
  private final Environment environment;
  private volatile @Nullable Runnable stopping;

  AutoRegistration(
      ServiceRegistry registry, DEngineProperties.Discovery settings, Environment environment) {
    try {
      this.registry = registry.withTimeToLive(settings.timeToLive());
    } catch (InvalidRequestException rejected) {
      throw invalid("dengine.discovery.time-to-live", settings.timeToLive(), rejected);
    }
    this.settings = settings;
    this.environment = environment;
  }

  @Override
  public void start() {
    String application = environment.getProperty("spring.application.name", "");
    String service = requireNonNullElse(settings.serviceName(), application);
    int serverPort = environment.getProperty("local.server.port", Integer.class, -1);
    if (service.isBlank() || (settings.port() == null && serverPort <= 0)) {
      String reason =
          service.isBlank()
              ? "spring.application.name is not set"
              : "no web server is listening, so there is no address to register";
      LOG.log(System.Logger.Level.INFO, "event=registration-skipped reason=\"{0}\"", reason);
      return;
    }
    InstanceAddress address = address(requireNonNullElse(settings.port(), serverPort));
    String id = requireNonNullElse(settings.instanceId(), address.host() + ":" + address.port());
    BackgroundTasks tasks = new BackgroundTasks("dengine-registration");
    CompletableFuture<ServiceRegistration> registration = new CompletableFuture<>();
    // Also closes a registration that succeeds only after the stop.
    Runnable deregister =
        () -> {
          var unused = registration.thenAccept(ServiceRegistration::close);
        };
    stopping = () -> tasks.close(deregister);
    tasks.retry(
        "not-registered service=" + service,
        () -> {
          registration.complete(registry.register(service, id, address.format()));
          LOG.log(System.Logger.Level.INFO, "event=registered service={0} id={1}", service, id);
        });
  }

  private InstanceAddress address(int port) {
    Binder binder = Binder.get(environment);
    InetAddress bound = binder.bind("server.address", InetAddress.class).orElse(null);
    String host =
        bound == null || bound.isAnyLocalAddress()
            ? environment.getProperty("spring.cloud.client.ip-address", "localhost")
            : bound.getHostAddress();
    Map<String, String> ssl =
        binder.bind("server.ssl", Bindable.mapOf(String.class, String.class)).orElse(Map.of());
    boolean secure = binder.bind("server.ssl.enabled", Boolean.class).orElse(!ssl.isEmpty());
    InstanceAddress address =
        new InstanceAddress(
            requireNonNullElse(settings.secure(), secure),
            requireNonNullElse(settings.host(), host),
            port,
            settings.metadata());
    try {
      return InstanceAddress.parse(address.format()); // callers would skip an invalid one
    } catch (IllegalArgumentException rejected) {
      throw invalid("dengine.discovery.host and .port", address.host() + ":" + port, rejected);
    }
  }

  @Override
  public void stop() {
    Runnable running = stopping;
    stopping = null;
    if (running != null) {
      running.run();
    }
  }

  @Override
  public boolean isRunning() {
    return stopping != null;
  }
}

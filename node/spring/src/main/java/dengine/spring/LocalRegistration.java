package dengine.spring;

import static java.util.Objects.requireNonNullElse;

import java.net.InetAddress;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.core.env.Environment;

/// This application as an instance of its service. It reads the port from `local.server.port` on
/// each call, because the web server starts later, and its event has different packages in Spring
/// Boot 3.5 and 4.
final class LocalRegistration implements Registration {

  private final DEngineProperties.Discovery settings;
  private final Environment environment;
  private final Map<String, String> metadata;
  private volatile InstanceStatus condition = InstanceStatus.OUT_OF_SERVICE;

  LocalRegistration(DEngineProperties.Discovery settings, Environment environment) {
    this.settings = settings;
    this.environment = environment;
    this.metadata = new LinkedHashMap<>(settings.metadata());
  }

  /// What the application's readiness and health amount to.
  InstanceStatus condition() {
    return condition;
  }

  void condition(InstanceStatus now) {
    condition = now;
  }

  boolean hasPort() {
    return settings.port() != null || getPort() > 0;
  }

  @Override
  public String getServiceId() {
    return requireNonNullElse(
        settings.serviceName(), environment.getProperty("spring.application.name", ""));
  }

  @Override
  public String getInstanceId() {
    return requireNonNullElse(settings.instanceId(), getHost() + ":" + getPort());
  }

  @Override
  public String getHost() {
    InetAddress bound =
        Binder.get(environment).bind("server.address", InetAddress.class).orElse(null);
    String host =
        bound == null || bound.isAnyLocalAddress()
            ? environment.getProperty("spring.cloud.client.ip-address", "localhost")
            : bound.getHostAddress();
    return InstanceAddress.bracketed(requireNonNullElse(settings.host(), host));
  }

  /// Negative until the web server listens.
  @Override
  public int getPort() {
    return requireNonNullElse(
        settings.port(), environment.getProperty("local.server.port", Integer.class, -1));
  }

  @Override
  public boolean isSecure() {
    Binder binder = Binder.get(environment);
    Map<String, String> ssl =
        binder.bind("server.ssl", Bindable.mapOf(String.class, String.class)).orElse(Map.of());
    boolean secure = binder.bind("server.ssl.enabled", Boolean.class).orElse(!ssl.isEmpty());
    return requireNonNullElse(settings.secure(), secure);
  }

  @Override
  public URI getUri() {
    return URI.create(new InstanceAddress(isSecure(), getHost(), getPort(), Map.of()).format());
  }

  /// Changes take effect at the next registration.
  @Override
  public Map<String, String> getMetadata() {
    return metadata;
  }
}

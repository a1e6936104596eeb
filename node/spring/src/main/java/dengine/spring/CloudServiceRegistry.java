package dengine.spring;

import static dengine.spring.InstanceStatus.DOWN;
import static dengine.spring.InstanceStatus.OUT_OF_SERVICE;
import static dengine.spring.InstanceStatus.UNKNOWN;
import static dengine.spring.InstanceStatus.UP;
import static java.util.Objects.requireNonNullElse;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.util.ClassUtils;

/// Spring Cloud's interface for registering instances, which its `serviceregistry` endpoint uses.
/// Thread-safe.
final class CloudServiceRegistry implements ServiceRegistry<Registration> {

  private record Name(String service, String id) {

    static Name of(Registration registration) {
      String address = registration.getHost() + ":" + registration.getPort();
      return new Name(
          registration.getServiceId(), requireNonNullElse(registration.getInstanceId(), address));
    }
  }

  private final dengine.recipes.ServiceRegistry registry;

  /// By [#key].
  private final Map<Object, RegisteredInstance> instances = new ConcurrentHashMap<>();

  CloudServiceRegistry(dengine.recipes.ServiceRegistry registry) {
    this.registry = registry;
  }

  /// Registers in the background, and retries while the cluster is unavailable.
  ///
  /// @throws IllegalArgumentException if the host or port is invalid
  @Override
  public void register(Registration registration) {
    Name name = Name.of(registration);
    String address =
        new InstanceAddress(
                registration.isSecure(),
                registration.getHost(),
                registration.getPort(),
                requireNonNullElse(registration.getMetadata(), Map.of()))
            .format();
    var unused = InstanceAddress.parse(address); // callers would skip an invalid one
    var instance =
        new RegisteredInstance(
            registry,
            name.service(),
            name.id(),
            address,
            () -> registration instanceof LocalRegistration own ? own.condition() : UP);
    close(instances.put(key(registration), instance));
    instance.refresh();
  }

  @Override
  public void deregister(Registration registration) {
    close(instances.remove(key(registration)));
  }

  /// Applies a change of the application's condition.
  void refresh(LocalRegistration registration) {
    RegisteredInstance instance = instances.get(key(registration));
    if (instance != null) {
      instance.refresh();
    }
  }

  /// `UP` only ends the operator's override; it does not register an unhealthy instance.
  @Override
  public void setStatus(Registration registration, String status) {
    InstanceStatus parsed =
        Stream.of(UP, DOWN, OUT_OF_SERVICE)
            .filter(known -> known.name().equalsIgnoreCase(status))
            .findFirst()
            .orElseThrow(
                () -> badRequest("status = " + status + ", permitted: UP, DOWN or OUT_OF_SERVICE"));
    RegisteredInstance instance = instances.get(key(registration));
    if (instance == null) {
      throw badRequest("the instance is not registered, so it has no status to set");
    }
    instance.override(parsed);
  }

  /// Returns the name of an [InstanceStatus], as a `String`.
  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring Cloud's signature
  public <T> T getStatus(Registration registration) {
    RegisteredInstance instance = instances.get(key(registration));
    return (T) (instance == null ? UNKNOWN : instance.status()).name();
  }

  @Override
  public void close() {
    instances.keySet().forEach(key -> close(instances.remove(key)));
  }

  /// The application's own name comes from properties, which a refresh may change.
  private static Object key(Registration registration) {
    return registration instanceof LocalRegistration ? registration : Name.of(registration);
  }

  private static void close(@Nullable RegisteredInstance instance) {
    if (instance != null) {
      instance.close();
    }
  }

  private static RuntimeException badRequest(String message) {
    boolean hasActuator =
        ClassUtils.isPresent(
            "org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException",
            CloudServiceRegistry.class.getClassLoader());
    return hasActuator ? Actuator.badRequest(message) : new IllegalArgumentException(message);
  }

  /// A class of its own, because it cannot be loaded without Actuator.
  private static final class Actuator {

    /// The endpoint responds to this exception with status 400.
    static RuntimeException badRequest(String message) {
      return new InvalidEndpointRequestException(message, message);
    }
  }
}

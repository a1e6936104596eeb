package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import dengine.client.ReplicaClient;
import dengine.client.Tracing;
import dengine.spring.DEngineProperties.ReplicatedService;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/// Registers a [ReplicaClient] bean for each entry of `dengine.services`. It can be injected by the
/// class of its events, or with the service's name as the qualifier.
final class RemoteServiceBeans implements BeanDefinitionRegistryPostProcessor {

  private final Environment environment;

  RemoteServiceBeans(Environment environment) {
    this.environment = environment;
  }

  @Override
  public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
    Binder.get(environment)
        .bind("dengine.services", Bindable.mapOf(String.class, ReplicatedService.class))
        .orElse(Map.of())
        .forEach(
            (name, service) ->
                registry.registerBeanDefinition(
                    "dengineRemoteService." + name,
                    define((ListableBeanFactory) registry, name, service)));
  }

  private RootBeanDefinition define(
      ListableBeanFactory beans, String name, ReplicatedService service) {
    Class<?> events = Objects.requireNonNullElse(service.events(), Void.class);
    RootBeanDefinition client = new RootBeanDefinition();
    client.setTargetType(ResolvableType.forClassWithGenerics(ReplicaClient.class, events));
    client.addQualifier(new AutowireCandidateQualifier(Qualifier.class, name));
    // Spring AOT cannot generate code for a supplier, so each start registers the bean again.
    client.setAttribute(BeanRegistrationAotProcessor.IGNORE_REGISTRATION_ATTRIBUTE, true);
    client.setInstanceSupplier(() -> connect(beans, name, events, service.endpoints()));
    return client;
  }

  private ReplicaClient<?> connect(
      ListableBeanFactory beans, String name, Class<?> events, List<String> own) {
    DEngineProperties properties = beans.getBean(DEngineProperties.class);
    List<String> shared = RemoteEndpoints.of(environment, beans);
    List<String> endpoints = own.isEmpty() ? shared : own;
    ReplicaClient.Builder<?> builder = builder(name, events, String.join(",", endpoints));
    var settings = new ConnectionSettings(properties, environment, endpoints);
    settings.deadline(builder::deadline);
    settings.serverName(builder::serverName);
    beans.getBeanProvider(Tracing.class).ifUnique(builder::tracing);
    // The password of one cluster must not be sent to another.
    if (shared.isEmpty() || shared.equals(endpoints)) {
      settings.credentials(builder::user, builder::user, builder::allowPlaintextPassword);
    }
    return settings.connect(builder::tls, builder::connect);
  }

  private static ReplicaClient.Builder<?> builder(String name, Class<?> events, String endpoints) {
    String property = "dengine.services." + name;
    if (endpoints.isEmpty()) {
      throw invalid(property + ".endpoints", "", "set it, or set dengine.endpoints");
    }
    try {
      return (events == Void.class
              ? ReplicaClient.builder(endpoints)
              : ReplicaClient.builder(events, endpoints))
          .service(name);
    } catch (IllegalArgumentException rejected) {
      throw invalid(property, endpoints, rejected);
    }
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {}
}

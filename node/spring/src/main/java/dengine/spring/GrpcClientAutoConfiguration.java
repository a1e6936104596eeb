package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.client.GrpcClient;
import dengine.client.Tracing;
import java.util.List;
import java.util.function.Consumer;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;

/// Auto-configures a client for a remote cluster.
@AutoConfiguration(after = DEngineAutoConfiguration.class)
final class GrpcClientAutoConfiguration {

  @Bean
  @Conditional(RemoteEndpoints.AreSet.class)
  @ConditionalOnMissingBean(Client.class)
  GrpcClient dengineClient(
      DEngineProperties properties,
      Environment environment,
      ListableBeanFactory beans,
      ObjectProvider<Tracing> tracing) {
    List<String> endpoints = RemoteEndpoints.of(environment, beans);
    return connect(
        endpoints, properties, environment, builder -> tracing.ifUnique(builder::tracing));
  }

  static GrpcClient connect(
      List<String> endpoints,
      DEngineProperties properties,
      Environment environment,
      Consumer<GrpcClient.Builder> customizer) {
    GrpcClient.Builder builder = builder(String.join(",", endpoints));
    var settings = new ConnectionSettings(properties, environment, endpoints);
    settings.deadline(builder::deadline);
    settings.serverName(builder::serverName);
    customizer.accept(builder);
    settings.credentials(builder::user, builder::user, builder::allowPlaintextPassword);
    return settings.connect(builder::tls, builder::connect);
  }

  @Bean
  static RemoteServiceBeans dengineRemoteServiceBeans(Environment environment) {
    return new RemoteServiceBeans(environment);
  }

  @Bean
  @ConditionalOnSingleCandidate(GrpcClient.class)
  @ConditionalOnMissingBean
  Lifecycle dengineLifecycle(GrpcClient client) {
    return client.lifecycle();
  }

  private static GrpcClient.Builder builder(String endpoints) {
    try {
      return GrpcClient.builder(endpoints);
    } catch (IllegalArgumentException rejected) {
      throw invalid("dengine.endpoints", endpoints, rejected);
    }
  }
}

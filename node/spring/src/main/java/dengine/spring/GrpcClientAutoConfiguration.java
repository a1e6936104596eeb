package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.client.GrpcClient;
import dengine.client.Tracing;
import dengine.tls.TlsFileException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/// Auto-configures a client for a remote cluster.
@AutoConfiguration(after = DEngineAutoConfiguration.class)
final class GrpcClientAutoConfiguration {

  @Bean
  @Conditional(PropertyHasText.Endpoints.class)
  @ConditionalOnMissingBean(Client.class)
  GrpcClient dengineClient(DEngineProperties properties, ObjectProvider<Tracing> tracing) {
    return connect(properties, builder -> tracing.ifUnique(builder::tracing));
  }

  static GrpcClient connect(DEngineProperties properties, Consumer<GrpcClient.Builder> customizer) {
    GrpcClient.Builder builder = builder(String.join(",", properties.endpoints()));
    if (properties.deadline() != null) {
      try {
        builder.deadline(properties.deadline());
      } catch (IllegalArgumentException rejected) {
        throw invalid("dengine.deadline", properties.deadline(), rejected);
      }
    }
    if (properties.serverName() != null) {
      builder.serverName(properties.serverName());
    }
    customizer.accept(builder);
    configureCredentials(builder, properties);
    properties.tls().files().ifPresent(builder::tls);
    try {
      return builder.connect();
    } catch (TlsFileException rejected) {
      throw properties.tls().unusable(rejected);
    }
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

  private static void configureCredentials(
      GrpcClient.Builder builder, DEngineProperties properties) {
    String user = properties.user();
    String password = properties.password();
    String file = properties.passwordFile();
    if (user == null) {
      if (file != null) {
        throw invalid("dengine.password-file", file, "dengine.user is missing");
      }
      if (password != null) {
        throw invalid("dengine.password", "(hidden)", "dengine.user is missing");
      }
    } else if (file != null) {
      if (password != null) {
        throw invalid(
            "dengine.password-file", file, "dengine.password is also set; set only one of them");
      }
      Path path = Path.of(file);
      if (!Files.isReadable(path)) {
        throw invalid("dengine.password-file", file, "the file does not exist or is not readable");
      }
      builder.user(user, path);
    } else if (password != null) {
      builder.user(user, password.toCharArray());
    } else {
      throw invalid("dengine.user", user, "dengine.password or dengine.password-file is missing");
    }
  }
}

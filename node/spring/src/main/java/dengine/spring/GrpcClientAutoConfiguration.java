package dengine.spring;

import static dengine.spring.DEngineProperties.invalid;

import dengine.api.Client;
import dengine.api.Lifecycle;
import dengine.client.GrpcClient;
import dengine.client.Tracing;
import dengine.net.Address;
import dengine.tls.TlsFileException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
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
  @Conditional(PropertyHasText.Endpoints.class)
  @ConditionalOnMissingBean(Client.class)
  GrpcClient dengineClient(
      DEngineProperties properties, Environment environment, ObjectProvider<Tracing> tracing) {
    return connect(properties, environment, builder -> tracing.ifUnique(builder::tracing));
  }

  static GrpcClient connect(
      DEngineProperties properties,
      Environment environment,
      Consumer<GrpcClient.Builder> customizer) {
    GrpcClient.Builder builder = builder(String.join(",", properties.endpoints()));
    if (properties.deadline() != null) {
      try {
        builder.deadline(properties.deadline());
      } catch (IllegalArgumentException rejected) {
        throw invalid("dengine.deadline", properties.deadline(), rejected);
      }
    }
    Variables variables = clientVariables(properties, environment);
    Optional.ofNullable(properties.serverName())
        .or(() -> variables.get("DENGINE_TLS_SERVER_NAME"))
        .ifPresent(builder::serverName);
    customizer.accept(builder);
    configureCredentials(builder, properties);
    DEngineProperties.Tls tls =
        properties.tls().files().isPresent() ? properties.tls() : tls(variables);
    tls.files().ifPresent(builder::tls);
    try {
      return builder.connect();
    } catch (TlsFileException rejected) {
      throw tls.unusable(rejected);
    }
  }

  @Bean
  @ConditionalOnSingleCandidate(GrpcClient.class)
  @ConditionalOnMissingBean
  Lifecycle dengineLifecycle(GrpcClient client) {
    return client.lifecycle();
  }

  /// The command line's TLS variables describe the cluster in `DENGINE_ENDPOINTS`. They must not
  /// change the connection to another cluster, or an identity that the properties have chosen.
  private static Variables clientVariables(DEngineProperties properties, Environment environment) {
    Variables variables = Variables.of(environment);
    List<String> endpoints = Address.split(variables.get("DENGINE_ENDPOINTS").orElse(""));
    boolean apply =
        endpoints.equals(Address.split(String.join(",", properties.endpoints())))
            && properties.tls().files().isEmpty();
    if (!apply && properties.tls().files().isEmpty() && tls(variables).authority() != null) {
      System.getLogger(GrpcClientAutoConfiguration.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "event=variable-ignored variable=DENGINE_TLS_CA detail=\"it applies only to"
                  + " DENGINE_ENDPOINTS, so this client connects without TLS; set"
                  + " dengine.tls.authority\"");
    }
    return apply ? variables : new Variables(Map.of());
  }

  private static DEngineProperties.Tls tls(Variables variables) {
    Map<String, String> all = variables.all();
    return new DEngineProperties.Tls(
        all.get("DENGINE_TLS_CA"),
        all.get("DENGINE_CERT"),
        all.get("DENGINE_KEY"),
        all.get("DENGINE_KEY_PASSWORD_FILE"));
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

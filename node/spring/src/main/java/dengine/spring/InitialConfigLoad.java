package dengine.spring;

import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.KeyValue;
import dengine.api.Page;
import dengine.api.Scan;
import dengine.api.log.SafeLogger;
import dengine.client.GrpcClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.logging.DeferredLog;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/// Reads each [ConfigImport] before the application context exists, with a short-lived client.
final class InitialConfigLoad
    implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

  /// For a required import. A JVM that is starting on a busy machine needs seconds to connect.
  private static final Duration STARTUP_DEADLINE = Duration.ofSeconds(30);

  /// After Spring Boot has read the configuration files (10), before it sets up logging (20).
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE + 15;
  }

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    ConfigurableEnvironment environment = event.getEnvironment();
    List<ConfigImport> imports = ConfigImport.allIn(environment);
    if (imports.isEmpty()) {
      return;
    }
    // Logging is not set up yet. Initializers run before a missing property can fail a bean.
    DeferredLog log = new DeferredLog();
    event.getSpringApplication().addInitializers(context -> log.replayTo(InitialConfigLoad.class));
    DEngineProperties properties = ConfigImport.connectionIn(environment);
    if (properties.endpoints().isEmpty()) {
      imports.forEach(location -> skip(location, properties.embedded().temporary(), log));
      return;
    }
    try (GrpcClient client =
        GrpcClientAutoConfiguration.connect(
            properties.endpoints(), properties, environment, builder -> {})) {
      for (ConfigImport location : imports) {
        try {
          boolean waitsLonger = !location.optional && properties.deadline() == null;
          List<KeyValue> keys =
              read(waitsLonger ? client.withDeadline(STARTUP_DEADLINE) : client, location.prefix);
          location.update(environment, keys);
          log.info("event=config-imported location=" + location + " keys=" + keys.size());
        } catch (DEngineException failure) {
          if (!location.optional) {
            throw unreadable(location, properties.endpoints(), failure);
          }
          log.warn(
              "event=config-not-loaded location=%s cause=\"%s\""
                  .formatted(location, SafeLogger.escape(failure.getMessage())));
        }
      }
    }
  }

  /// A test cannot make an import optional: Spring Boot processes the imports of every file.
  private static void skip(ConfigImport location, boolean temporary, DeferredLog log) {
    if (!location.optional && !temporary) {
      throw DEngineProperties.invalid(
          ConfigImport.PROPERTY,
          location,
          "dengine.endpoints is missing. An embedded engine cannot provide the configuration,"
              + " because it starts later. Set dengine.endpoints, or import optional:"
              + location);
    }
    String reason = temporary ? "the embedded node is temporary" : "dengine.endpoints is not set";
    log.info("event=config-skipped location=" + location + " reason=\"" + reason + "\"");
  }

  private static RuntimeException unreadable(
      ConfigImport location, List<String> endpoints, DEngineException cause) {
    String reason =
        ("cannot read it from dengine.endpoints=%s: %s. To wait longer, set dengine.deadline."
                + " To start without it, import optional:%s")
            .formatted(String.join(",", endpoints), cause.getMessage(), location);
    RuntimeException error = DEngineProperties.invalid(ConfigImport.PROPERTY, location, reason);
    error.addSuppressed(cause);
    return error;
  }

  private static List<KeyValue> read(Client client, String prefix) {
    Scan scan = Scan.prefix(prefix);
    Page page = client.scan(scan);
    List<KeyValue> keys = new ArrayList<>(page.entries());
    while (page.next().isPresent()) {
      page = client.scan(scan.from(page.next().get()));
      keys.addAll(page.entries());
    }
    return keys;
  }
}

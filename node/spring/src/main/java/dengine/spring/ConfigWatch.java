package dengine.spring;

import dengine.api.log.SafeLogger;
import dengine.client.GrpcClient;
import dengine.recipes.PrefixCache;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.ConfigurableEnvironment;

/// Keeps the properties of each [ConfigImport] current. A cache reads all keys when it starts and
/// after a broken watch, so no change since [InitialConfigLoad] is missed. One background thread
/// updates the environment.
///
/// It has its own client, because the application's `Client` bean may belong to another cluster.
final class ConfigWatch implements SmartLifecycle {

  private static final System.Logger LOG = SafeLogger.of(ConfigWatch.class.getName());

  /// Collects a burst of changes, such as those of a transaction, into one refresh.
  private static final Duration REFRESH_DELAY = Duration.ofMillis(100);

  private final ConfigurableEnvironment environment;
  private final Consumer<Set<String>> refreshBeans;
  private volatile @Nullable Runnable stopping;

  ConfigWatch(ConfigurableEnvironment environment, Consumer<Set<String>> refreshBeans) {
    this.environment = environment;
    this.refreshBeans = refreshBeans;
  }

  @Override
  public void start() {
    List<ConfigImport> imports = ConfigImport.allIn(environment);
    if (imports.isEmpty()) {
      return;
    }
    DEngineProperties connection = ConfigImport.connectionIn(environment);
    if (connection.config().watch()) {
      GrpcClient client =
          GrpcClientAutoConfiguration.connect(
              connection.endpoints(), connection, environment, builder -> {});
      BackgroundTasks tasks = new BackgroundTasks("dengine-config");
      stopping = () -> tasks.close(client::close); // also closes the caches
      imports.forEach(location -> watch(location, client, tasks));
    }
  }

  private void watch(ConfigImport location, GrpcClient client, BackgroundTasks tasks) {
    AtomicBoolean scheduled = new AtomicBoolean();
    Consumer<PrefixCache> listener =
        cache -> {
          if (!scheduled.getAndSet(true)) {
            tasks.schedule(
                "config-refresh-failed location=" + location,
                REFRESH_DELAY,
                () -> {
                  scheduled.set(false);
                  refresh(location, cache);
                });
          }
        };
    tasks.retry(
        "config-not-watched location=" + location,
        () -> PrefixCache.follow(client, location.prefix, listener));
  }

  private void refresh(ConfigImport location, PrefixCache cache) {
    Set<String> changed = location.update(environment, cache.entries());
    if (!changed.isEmpty()) {
      LOG.log(
          System.Logger.Level.INFO,
          "event=config-changed location={0} keys={1}",
          location,
          changed);
      refreshBeans.accept(changed);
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

package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.Client;
import dengine.client.GrpcClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.Replica;
import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Lookup;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.integration.IntegrationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.integration.support.locks.LockRegistry;

/// An application with its own state machine.
class ReplicaTest {

  @TempDir private Path data;

  @EnableAutoConfiguration(exclude = IntegrationAutoConfiguration.class) // takes a second
  static class Application {}

  record Add(long amount) {}

  static class Counter implements SimpleStateMachine<Add, Long> {
    private long total;

    long total() {
      return total;
    }

    @Override
    public Codec<Add> codec() {
      return Codec.json(Add.class);
    }

    @Override
    public Long apply(Add command) {
      total += command.amount();
      return total;
    }

    @Override
    public void save(OutputStream out) throws IOException {
      new DataOutputStream(out).writeLong(total);
    }

    @Override
    public void load(InputStream in) throws IOException {
      total = new DataInputStream(in).readLong();
    }
  }

  record Visits(Replica<Counter, Add, Long> replica) {

    long count() {
      return replica.submit(new Add(1));
    }

    long total() {
      return replica.read(Counter::total);
    }
  }

  static class FactoryMethod {
    @Bean
    Counter counter() {
      return new Counter();
    }
  }

  static class OwnReplica {
    @Bean
    Replica<Counter, Add, Long> own(Counter counter, EngineConfig config) {
      Replica<Counter, Add, Long> replica = Replica.start(config, () -> counter);
      replica.waitReady(Duration.ofSeconds(60));
      return replica;
    }
  }

  static class LeaderWork {
    private final List<String> done = new CopyOnWriteArrayList<>();

    @EventListener(condition = "#root.args[0].hasBecomeLeader()")
    void on(NodeStateChanged event) {
      done.add("elected");
    }

    @LeaderOnly
    void run() {
      done.add("ran");
    }

    List<String> done() {
      return done;
    }
  }

  record WrongTypes(Replica<Counter, String, Long> replica) {}

  record DirectReader(Counter counter) {}

  /// Spring instantiates a generated subclass of this one.
  abstract static class Subclassed extends Counter {
    @Lookup
    abstract Application application();
  }

  static class ClosingCounter extends Counter implements DisposableBean {
    Runnable onClose = () -> {};

    @Override
    public void destroy() {
      onClose.run();
    }
  }

  record Proxying(boolean targetClass) implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (!(bean instanceof Counter)) {
        return bean;
      }
      ProxyFactory proxy = new ProxyFactory(bean);
      proxy.setProxyTargetClass(targetClass);
      return proxy.getProxy();
    }
  }

  private ApplicationContextRunner withoutMachine() {
    return new ApplicationContextRunner()
        .withUserConfiguration(Application.class)
        .withPropertyValues("dengine.embedded.directory=" + data);
  }

  private ApplicationContextRunner application() {
    return withoutMachine().withBean("counter", Counter.class);
  }

  @Test
  void aMachineBeanGivesTheApplicationAReplicaAndNoKeys() {
    application()
        .withBean(Visits.class)
        .run(
            context -> {
              Visits visits = context.getBean(Visits.class);

              assertThat(visits.count()).isEqualTo(1);

              assertThat(visits.total()).isEqualTo(1);
              assertThat(context)
                  .doesNotHaveBean(EmbeddedEngine.class)
                  .doesNotHaveBean(Client.class)
                  .doesNotHaveBean(LockRegistry.class)
                  .doesNotHaveBean(LockProvider.class);
            });
  }

  @Test
  void healthMetricsEventsAndLeaderOnlyFollowTheReplica() {
    application()
        .withBean(Visits.class)
        .withBean(SimpleMeterRegistry.class)
        .withBean(LeaderWork.class)
        .run(
            context -> {
              LeaderWork work = context.getBean(LeaderWork.class);
              MeterRegistry meters = context.getBean(MeterRegistry.class);
              await().until(() -> work.done().contains("elected"));

              context.getBean(Visits.class).count();
              work.run();

              assertThat(health(context)).isEqualTo(Status.UP);
              assertThat(meters.get("dengine.commands.submitted").functionCounter().count())
                  .isEqualTo(1);

              context.getBean(Replica.class).close();
              work.run();

              await().until(() -> health(context).equals(Status.DOWN));
              assertThat(work.done()).containsExactly("elected", "ran");
            });
  }

  @Test
  @Tag("slow")
  void aProxyOfTheMachineLoadsTheSnapshotOfThePlainMachine() {
    withoutMachine()
        .withUserConfiguration(FactoryMethod.class)
        .withBean(Visits.class)
        .run(
            context -> {
              context.getBean(Visits.class).count();
              context.getBean(Replica.class).admin().createSnapshot();
            });

    application()
        .withBean(Proxying.class, true)
        .withBean(Visits.class)
        .run(
            context -> {
              assertThat(AopUtils.isCglibProxy(context.getBean("counter"))).isTrue();
              assertThat(context.getBean(Visits.class).count()).isEqualTo(2);
            });
  }

  @Test
  @Tag("slow")
  void aRemoteClientProvidesTheKeysWhileHealthFollowsTheReplica() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      application()
          .withPropertyValues(
              "dengine.endpoints=127.0.0.1:" + silent.getLocalPort(),
              "dengine.shedlock.prefix=/jobs/")
          .run(
              context -> {
                assertThat(context)
                    .hasSingleBean(Replica.class)
                    .hasSingleBean(GrpcClient.class)
                    .hasSingleBean(LockRegistry.class)
                    .hasSingleBean(LockProvider.class);
                assertThat(health(context)).isEqualTo(Status.UP);
              });
    }
  }

  @Test
  @Tag("slow")
  void aReplicaBeanOfTheApplicationReplacesOurs() {
    application()
        .withUserConfiguration(OwnReplica.class)
        .withBean(EngineConfig.class, () -> EngineConfig.of(data))
        .run(
            context -> {
              assertThat(context).hasSingleBean(Replica.class).doesNotHaveBean(Client.class);
              assertThat(health(context)).isEqualTo(Status.UP);
            });
  }

  @Test
  @Tag("slow")
  void theReplicaStopsBeforeTheMachineIsDestroyed() {
    AtomicBoolean stoppedFirst = new AtomicBoolean();

    withoutMachine()
        .withBean(ClosingCounter.class)
        .run(
            context -> {
              Replica<?, ?, ?> replica = context.getBean(Replica.class);
              context.getBean(ClosingCounter.class).onClose =
                  () -> stoppedFirst.set(replica.terminated().isDone());
            });

    assertThat(stoppedFirst).isTrue();
  }

  @Test
  @Tag("slow")
  void theReplicaIsNotInjectedWithOtherTypeArguments() {
    String missing = "No qualifying bean of type 'dengine.embedded.Replica<";

    fails(application().withBean(WrongTypes.class), missing);
    fails(
        withoutMachine().withUserConfiguration(FactoryMethod.class).withBean(WrongTypes.class),
        missing);
  }

  @Test
  void injectingTheMachineFailsTheStart() {
    fails(
        application().withBean("reader", DirectReader.class),
        "The state machine bean 'counter' is injected into [reader]");
  }

  @Test
  void twoMachinesFailTheStart() {
    fails(application().withBean("second", Counter.class), "beans are [counter, second]");
  }

  @Test
  void aTemporaryReplicaNeedsNoDirectory() {
    application()
        .withPropertyValues("dengine.embedded.directory=", "dengine.embedded.temporary=true")
        .withBean(Visits.class)
        .run(context -> assertThat(context.getBean(Visits.class).count()).isEqualTo(1));
  }

  @Test
  void aMachineWithoutADirectoryFailsTheStart() {
    fails(
        application().withPropertyValues("dengine.embedded.directory="),
        "Property dengine.embedded.directory with value '' is invalid");
  }

  @Test
  @Tag("slow")
  void anInterfaceProxyFailsTheStart() {
    fails(application().withBean(Proxying.class, false), "spring.aop.proxy-target-class=true");
  }

  @Test
  @Tag("slow")
  void theNameOfAGeneratedClassFailsTheStart() {
    fails(withoutMachine().withBean(Subclassed.class), "Override name()");
  }

  @Test
  @Tag("slow")
  void theDirectoryOfAKeyValueStoreIsNamed() {
    withoutMachine().run(context -> context.getBean(Client.class).put("greeting", "hello"));

    fails(application(), "the data in " + data + " belongs to the key-value store");
  }

  @ParameterizedTest
  @CsvSource({
    "dengine.shedlock.prefix, /shedlock/",
    "dengine.integration.prefix, jobs:",
    "dengine.integration.time-to-live, 5s"
  })
  @Tag("slow")
  void aLockPropertyWithoutAClientFailsTheStart(String property, String value) {
    fails(
        application().withPropertyValues(property + "=" + value),
        "Property " + property + " with value '" + value + "' is invalid");
  }

  private static Status health(ApplicationContext context) {
    return context.getBean("dengineHealthIndicator", HealthIndicator.class).health().getStatus();
  }

  private static void fails(ApplicationContextRunner application, String message) {
    application.run(
        context -> assertThat(context.getStartupFailure()).hasStackTraceContaining(message));
  }
}

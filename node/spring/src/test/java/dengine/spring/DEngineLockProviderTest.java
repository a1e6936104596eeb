package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.Swap;
import dengine.embedded.EmbeddedEngine;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DEngineLockProviderTest {

  private static final Duration LONG = Duration.ofMinutes(5);
  private static final Duration SHORT = Duration.ofMillis(20);

  @TempDir private static Path data;
  private static EmbeddedEngine engine;

  private final DEngineLockProvider one = new DEngineLockProvider(engine.client(), "/shedlock/");
  private final DEngineLockProvider other = new DEngineLockProvider(engine.client(), "/shedlock/");

  @BeforeAll
  static void start() {
    engine = EmbeddedEngine.start(data);
    engine.waitReady(Duration.ofSeconds(30));
  }

  @AfterAll
  static void stop() {
    engine.close();
  }

  private static LockConfiguration lock(String name, Duration atMost, Duration atLeast) {
    return new LockConfiguration(Instant.now(), name, atMost, atLeast);
  }

  private static LockConfiguration lock(String name) {
    return lock(name, LONG, Duration.ZERO);
  }

  @Test
  void aLockHasOneHolderUntilItIsReleased() {
    SimpleLock held = one.lock(lock("single")).orElseThrow();
    assertThat(other.lock(lock("single"))).isEmpty();

    held.unlock();

    assertThat(other.lock(lock("single"))).isPresent();
  }

  @Test
  void aLockStaysTakenForItsLeastTime() {
    one.lock(lock("least", LONG, LONG)).orElseThrow().unlock();

    assertThat(other.lock(lock("least"))).isEmpty();
  }

  @Test
  void anExtendedLockOutlivesItsFirstTime() {
    SimpleLock extended =
        one.lock(lock("extended")).orElseThrow().extend(LONG, Duration.ZERO).orElseThrow();
    assertThat(other.lock(lock("extended"))).isEmpty();

    extended.unlock();

    assertThat(other.lock(lock("extended"))).isPresent();
  }

  @ParameterizedTest
  @ValueSource(strings = {"putIfAbsent", "get"})
  void aReleasedLockIsAcquiredAlthoughItsMarkerExpiresMeanwhile(String lastCallBeforeExpiry) {
    String name = "expires after " + lastCallBeforeExpiry;
    engine.client().put("/shedlock/" + name, "released");
    AtomicBoolean expired = new AtomicBoolean();
    Client client =
        client(
            (call, result) -> {
              if (call.equals(lastCallBeforeExpiry) && expired.compareAndSet(false, true)) {
                engine.client().delete("/shedlock/" + name);
              }
              return result;
            });

    Optional<SimpleLock> held = new DEngineLockProvider(client, "/shedlock/").lock(lock(name));

    assertThat(expired).isTrue();
    assertThat(held).isPresent();
    assertThat(other.lock(lock(name))).isEmpty();
  }

  @Test
  void aReleasedLockThatAnotherAcquiresMeanwhileIsNotAcquiredTwice() {
    engine.client().put("/shedlock/overtaken", "released");
    Client client =
        client(
            (call, result) -> {
              if (call.equals("get")) {
                assertThat(other.lock(lock("overtaken"))).isPresent();
              }
              return result;
            });

    assertThat(new DEngineLockProvider(client, "/shedlock/").lock(lock("overtaken"))).isEmpty();
  }

  @Test
  void aLateHolderDoesNotReleaseTheLockOfTheNextOne() {
    SimpleLock late = one.lock(lock("released late", SHORT, Duration.ZERO)).orElseThrow();
    await().until(() -> other.lock(lock("released late")), Optional::isPresent);

    late.unlock();

    assertThat(one.lock(lock("released late"))).isEmpty();
  }

  @Test
  void aLateHolderDoesNotExtendTheLockOfTheNextOne() {
    SimpleLock late = one.lock(lock("extended late", SHORT, Duration.ZERO)).orElseThrow();
    await().until(() -> other.lock(lock("extended late")), Optional::isPresent);

    assertThat(late.extend(LONG, Duration.ZERO)).isEmpty();
  }

  @Test
  void lockWhoseResponseWasLostIsHeldAndReleased() {
    AtomicBoolean lost = new AtomicBoolean();
    Client client =
        client(
            (call, result) -> {
              if (lost.compareAndSet(false, true)) {
                throw new OutcomeUnknownException("the response to " + call + " was lost");
              }
              return result;
            });

    SimpleLock held =
        new DEngineLockProvider(client, "/shedlock/").lock(lock("lost")).orElseThrow();
    assertThat(other.lock(lock("lost"))).isEmpty();
    lost.set(false);
    held = held.extend(LONG, Duration.ZERO).orElseThrow();
    lost.set(false);
    held.unlock();

    assertThat(other.lock(lock("lost"))).isPresent();
  }

  @Test
  void aLockWhoseOutcomeStaysUnknownIsReleased() {
    Client client =
        client(
            (call, result) -> {
              throw new OutcomeUnknownException("the response to " + call + " was lost");
            });

    assertThatThrownBy(() -> new DEngineLockProvider(client, "/shedlock/").lock(lock("unknown")))
        .isInstanceOf(OutcomeUnknownException.class);

    await().until(() -> other.lock(lock("unknown")), Optional::isPresent);
  }

  @Test
  void aDelayedExtensionDoesNotShortenALaterOne() throws Exception {
    AtomicReference<Callable<?>> delayed = new AtomicReference<>();
    Client client =
        clientOf(
            (proxy, call, arguments) -> {
              Callable<?> send = () -> call.invoke(engine.client().async(), arguments);
              return call.getName().equals("replace") && delayed.compareAndSet(null, send)
                  ? CompletableFuture.failedFuture(new OutcomeUnknownException("delayed"))
                  : send.call();
            });
    SimpleLock held =
        new DEngineLockProvider(client, "/shedlock/").lock(lock("delayed")).orElseThrow();
    held = held.extend(LONG, Duration.ZERO).orElseThrow();
    assertThat(held.extend(LONG.multipliedBy(10), Duration.ZERO)).isPresent();

    Swap late = (Swap) ((CompletableFuture<?>) delayed.get().call()).join();

    assertThat(late.succeeded()).isFalse();
  }

  @Test
  void anInterruptedThreadLocksExtendsAndUnlocks() {
    Thread.currentThread().interrupt();
    try {
      SimpleLock held = one.lock(lock("interrupted")).orElseThrow();
      held.extend(LONG, Duration.ZERO).orElseThrow().unlock();
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }

    assertThat(other.lock(lock("interrupted"))).isPresent();
  }

  @Test
  void anInterruptedJobReleasesItsLock() {
    Runnable job = () -> Thread.currentThread().interrupt();
    DEngineLockProvider locks = new DEngineLockProvider(engine.client().viaLeader(), "/shedlock/");

    new DefaultLockingTaskExecutor(locks).executeWithLock(job, lock("job"));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(other.lock(lock("job"))).isPresent();
  }

  @Test
  void aNodeThatDoesNotLeadTakesNoLock() {
    Client follower =
        client(
            (call, result) -> {
              throw new NotLeaderException(2, "");
            });

    assertThat(new DEngineLockProvider(follower, "/shedlock/").lock(lock("follower"))).isEmpty();
  }

  private interface ResponseFilter {
    Object apply(String call, Object result);
  }

  /// The engine's client, whose asynchronous results pass through a function.
  private static Client client(ResponseFilter filter) {
    return clientOf(
        (proxy, call, arguments) -> {
          var result = (CompletableFuture<?>) call.invoke(engine.client().async(), arguments);
          return CompletableFuture.completedFuture(result.join())
              .thenApply(value -> filter.apply(call.getName(), value));
        });
  }

  private static Client clientOf(InvocationHandler asyncCalls) {
    AsyncClient async = proxy(AsyncClient.class, asyncCalls);
    return proxy(
        Client.class,
        (proxy, call, arguments) ->
            call.getName().equals("async") ? async : call.invoke(engine.client(), arguments));
  }

  private static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }
}

package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Client;
import dengine.api.Scan;
import dengine.embedded.EmbeddedEngine;
import dengine.recipes.DistributedLock;
import dengine.recipes.Holding;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.bridge.SLF4JBridgeHandler;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

@SuppressWarnings("LockNotBeforeTry") // a test that fails ends the cluster, and all locks with it
class DEngineLockRegistryTest {

  private static final String PREFIX = "integration:";

  @TempDir private static Path data;
  private static EmbeddedEngine engine;

  /// Those of two applications.
  private final DEngineLockRegistry one = registry(Duration.ofMinutes(5));

  private final DEngineLockRegistry other = registry(Duration.ofMinutes(5));

  /// Renews its locks often, and so soon notices that one is lost.
  private final DEngineLockRegistry brief = registry(Duration.ofSeconds(2));

  private static DEngineLockRegistry registry(Duration timeToLive) {
    return new DEngineLockRegistry(engine.client(), PREFIX, timeToLive);
  }

  @BeforeAll
  static void start() {
    engine = EmbeddedEngine.start(data);
    engine.waitReady(Duration.ofSeconds(30));
  }

  @AfterAll
  static void stop() {
    engine.close();
  }

  @AfterEach
  void unusedLocksTakeNoMemory() {
    assertThat(one.inUse()).isZero();
    assertThat(other.inUse()).isZero();
    assertThat(brief.inUse()).isZero();
  }

  private static <T> FutureTask<T> inThread(Callable<T> task) {
    FutureTask<T> result = new FutureTask<>(task);
    new Thread(result).start();
    return result;
  }

  /// Until so many hold a lock or wait for it.
  private static void awaitWaiting(int participants) {
    await().until(() -> participants() == participants);
  }

  private static int participants() {
    return engine.client().scan(Scan.prefix("/locks/")).entries().size();
  }

  /// What happens to an application that is cut off for too long.
  private static void loseAllLocks() {
    Client client = engine.client();
    client.scan(Scan.prefix("/locks/")).entries().forEach(entry -> client.delete(entry.key()));
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void theKeyOfALostLockIsQuotedInTheLog(CapturedOutput output) {
    SLF4JBridgeHandler bridge = new SLF4JBridgeHandler();
    Logger recipes = Logger.getLogger("dengine.recipes");
    recipes.addHandler(bridge); // the default handler writes to the uncaptured System.err
    try (Holding held = DistributedLock.of(engine.client(), "a \"b\"").lock()) {
      loseAllLocks();

      await()
          .untilAsserted(() -> assertThat(output).contains("event=lost key=\"/locks/a \\\"b\\\"/"));
    } finally {
      recipes.removeHandler(bridge);
    }
  }

  @Test
  void aThreadLocksAgainAndOthersWaitForItsLastUnlock() {
    Lock lock = one.obtain("reentrant");
    lock.lock();
    assertThat(one.obtain("reentrant").tryLock()).isTrue();

    lock.unlock();
    assertThat(other.obtain("reentrant").tryLock()).isFalse();

    lock.unlock();
    assertThat(other.obtain("reentrant").tryLock()).isTrue();
    other.obtain("reentrant").unlock();
  }

  @Test
  void threadsOfOneApplicationExcludeEachOther() throws Exception {
    Lock lock = one.obtain("threads");
    lock.lock();

    assertThat(inThread(lock::tryLock).get()).isFalse();
    assertThat(inThread(() -> lock.tryLock(20, TimeUnit.MILLISECONDS)).get()).isFalse();

    lock.unlock();
  }

  @Test
  void oneThreadAtATimeIsInTheProtectedSection() throws Exception {
    AtomicInteger inside = new AtomicInteger();
    List<FutureTask<Integer>> threads =
        IntStream.range(0, 6)
            .mapToObj(
                i ->
                    inThread(
                        () -> {
                          int max = 0;
                          for (int round = 0; round < 5; round++) {
                            Lock lock = (i % 2 == 0 ? one : other).obtain("section");
                            lock.lock();
                            try {
                              max = Math.max(max, inside.incrementAndGet());
                              inside.decrementAndGet();
                            } finally {
                              lock.unlock();
                            }
                          }
                          return max;
                        }))
            .toList();

    for (FutureTask<Integer> thread : threads) {
      assertThat(thread.get()).isEqualTo(1);
    }
  }

  @Test
  void aLimitedWaitEndsWithoutTheLockOrWithIt() throws Exception {
    Lock held = one.obtain("limited");
    Lock wanted = other.obtain("limited");
    held.lock();
    assertThat(wanted.tryLock(50, TimeUnit.MILLISECONDS)).isFalse();

    FutureTask<Boolean> waiting =
        inThread(
            () -> {
              boolean locked = wanted.tryLock(1, TimeUnit.MINUTES);
              wanted.unlock();
              return locked;
            });
    awaitWaiting(2);
    held.unlock();

    assertThat(waiting.get()).isTrue();
  }

  @Test
  void anInterruptionEndsAWaitThatPermitsIt() {
    Lock held = one.obtain("interrupted");
    held.lock();
    BlockingQueue<Thread> waiting = new LinkedBlockingQueue<>();
    FutureTask<Void> wait =
        inThread(
            () -> {
              waiting.add(Thread.currentThread());
              other.obtain("interrupted").lockInterruptibly();
              return null;
            });
    awaitWaiting(2);

    waiting.remove().interrupt();

    assertThatThrownBy(wait::get)
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(InterruptedException.class);
    held.unlock();
  }

  @Test
  void anInterruptedThreadStillGetsTheLockAndStaysInterrupted() throws Exception {
    Lock held = one.obtain("uninterrupted");
    held.lock();
    FutureTask<Boolean> wait =
        inThread(
            () -> {
              Thread.currentThread().interrupt();
              Lock lock = other.obtain("uninterrupted");
              boolean free = lock.tryLock();
              lock.lock();
              lock.unlock();
              return !free && Thread.currentThread().isInterrupted();
            });
    awaitWaiting(2);
    held.unlock();

    assertThat(wait.get()).isTrue();
  }

  @Test
  void onlyTheHolderUnlocks() {
    Lock lock = one.obtain("holder");
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    lock.lock();

    assertThatThrownBy(
            inThread(
                    () -> {
                      lock.unlock();
                      return null;
                    })
                ::get)
        .hasCauseInstanceOf(IllegalMonitorStateException.class);
    assertThat(other.obtain("holder").tryLock()).isFalse();

    lock.unlock();
  }

  @Test
  void aThreadLearnsThatItsLockWasLost() {
    Lock lock = brief.obtain("lost");
    lock.lock();
    loseAllLocks();

    await()
        .pollInSameThread()
        .untilAsserted(
            () ->
                assertThatThrownBy(
                        () -> {
                          lock.lock();
                          lock.unlock();
                        })
                    .isInstanceOf(ConcurrentModificationException.class));
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);

    lock.lock();
    lock.unlock();
  }

  @Test
  void aLeaderOfSpringIntegrationIsReplacedWhenItsLockIsLost() throws Exception {
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    LockRegistryLeaderInitiator initiator =
        new LockRegistryLeaderInitiator(
            brief,
            new DefaultCandidate("node", "leader") {
              @Override
              public void onGranted(Context context) {
                events.add("granted");
              }

              @Override
              public void onRevoked(Context context) {
                events.add("revoked");
              }
            });
    initiator.setHeartBeatMillis(20);
    initiator.start();
    assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("granted");

    loseAllLocks();

    assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("revoked");
    assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("granted");
    initiator.destroy();
    assertThat(events.poll(30, TimeUnit.SECONDS)).isEqualTo("revoked");
    await().until(() -> participants() == 0 && brief.inUse() == 0);
  }
}

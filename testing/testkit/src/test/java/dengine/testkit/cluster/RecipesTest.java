package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.client.GrpcClient;
import dengine.recipes.DistributedBarrier;
import dengine.recipes.DistributedCounter;
import dengine.recipes.DistributedLock;
import dengine.recipes.DistributedSemaphore;
import dengine.recipes.Holding;
import dengine.recipes.LeaderElection;
import dengine.recipes.Leadership;
import dengine.recipes.PrefixCache;
import dengine.recipes.ServiceInstance;
import dengine.recipes.ServiceRegistration;
import dengine.recipes.ServiceRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The recipes as applications use them, on all nodes of a cluster.
@Timeout(120)
final class RecipesTest {

  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final int WAITING = 30;

  @TempDir Path directory;
  private Cluster cluster;
  private ExecutorService threads;

  @BeforeEach
  void start() {
    cluster = Cluster.of(3).withPorts().start(directory);
    cluster.awaitLeader();
    threads = Executors.newVirtualThreadPerTaskExecutor();
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    cluster.close();
  }

  private Client on(int node) {
    return cluster.engine(node).client().viaLeader().withDeadline(Duration.ofSeconds(20));
  }

  private int follower() {
    return cluster.awaitLeader() % 3 + 1;
  }

  @Test
  void aLockHasOneHolderAtATimeAndEverybodyHasATurn() throws Exception {
    AtomicInteger inside = new AtomicInteger();
    List<Long> tokens = new ArrayList<>(); // the lock guards it
    List<Future<?>> work = new ArrayList<>();
    for (int i = 0; i < WAITING; i++) {
      Client client = on(1 + i % 3);
      work.add(
          threads.submit(
              () -> {
                try (Holding held = DistributedLock.of(client, "a/b %").lock()) {
                  assertThat(inside.incrementAndGet()).isEqualTo(1);
                  assertThat(held.isHeld()).isTrue();
                  tokens.add(held.fencingToken());
                  inside.decrementAndGet();
                }
              }));
    }
    for (Future<?> each : work) {
      each.get();
    }

    assertThat(tokens).as("first come, first served").hasSize(WAITING).isSorted();
    assertThat(DistributedLock.of(on(1), "a/b %").holder()).isEmpty();
  }

  @Test
  void aLockThatIsTakenIsNotWaitedForLongerThanWanted() {
    DistributedLock mine = DistributedLock.of(on(1), "lock").as("node 1");
    DistributedLock theirs = DistributedLock.of(on(2), "lock");
    try (Holding held = mine.lock()) {
      assertThat(theirs.tryLock()).isEmpty();
      assertThat(theirs.tryLock(Duration.ofMillis(50))).isEmpty();
      assertThat(theirs.holder()).contains("node 1");
      assertThat(held.isHeld()).isTrue();
    }
    try (Holding next = theirs.tryLock().orElseThrow()) {
      assertThat(next.isHeld()).isTrue();
    }
    assertThatThrownBy(() -> DistributedLock.of(on(1), ""))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> mine.withTimeToLive(Duration.ofMillis(1)))
        .isInstanceOf(InvalidRequestException.class);
  }

  /// The holder is paused for longer than its time to live, as by a suspended machine: it is the
  /// last to know, and still does no harm.
  @Test
  @Tag("slow")
  void aHolderThatWasCutOffLosesTheLockAndCannotWrite() throws Exception {
    int cut = follower();
    int other = 6 - cut - cluster.awaitLeader();
    on(other).commit(Transaction.of(Operation.put("report", "new")));
    Holding held = DistributedLock.of(on(cut), "lock").withTimeToLive(SHORT).lock();
    CountDownLatch lost = new CountDownLatch(1);
    held.onLost(lost::countDown);

    cluster.isolate(cut);
    Holding next = DistributedLock.of(on(other), "lock").withTimeToLive(SHORT).lock();

    lost.await();
    assertThat(held.isHeld()).isFalse();
    assertThat(next.fencingToken()).isGreaterThan(held.fencingToken());
    Transaction late = Transaction.when(held.condition()).then(Operation.put("report", "late"));
    assertThat(on(other).commit(late).succeeded()).isFalse();
    assertThat(
            on(other)
                .commit(Transaction.when(next.condition()).then(Operation.put("report", "next")))
                .succeeded())
        .isTrue();
    next.close();
  }

  @Test
  @Tag("slow")
  void aLockOutlivesLeadersAndPassesOnWhenItsHolderDies() {
    GrpcClient connection = GrpcClient.connect(cluster.endpoints());
    Client dying = InterceptedClient.hanging(connection, "delete");
    Holding held = DistributedLock.of(dying, "lock").withTimeToLive(Duration.ofSeconds(4)).lock();
    int leader = cluster.awaitLeader();
    cluster.crash(leader);
    cluster.start(leader);
    cluster.awaitLeader();
    assertThat(held.isHeld()).isTrue();
    assertThat(DistributedLock.of(on(1), "lock").tryLock()).isEmpty();

    dying.close(); // stops renewing, and its release never arrives

    try (Holding next = DistributedLock.of(on(2), "lock").lock()) {
      assertThat(next.fencingToken()).isGreaterThan(held.fencingToken());
    }
  }

  /// A holder may lose the lock while leaders die, but two holders never believe that they have it
  /// at the same time.
  @Test
  @Tag("slow")
  void noTwoBelieveToHoldALockWhileLeadersDie() throws Exception {
    AtomicReference<Holding> current = new AtomicReference<>();
    AtomicInteger turns = new AtomicInteger();
    AtomicBoolean ended = new AtomicBoolean();
    List<Future<?>> work = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      int node = 1 + i % 3;
      work.add(
          threads.submit(
              () -> {
                while (!ended.get()) {
                  takeTurn(node, current, turns);
                }
              }));
    }
    for (int kills = 0; kills < 3; kills++) {
      int due = turns.get() + 20;
      Cluster.await("turns", () -> turns.get() >= due);
      int leader = cluster.awaitLeader();
      cluster.crash(leader);
      cluster.start(leader);
    }
    int due = turns.get() + 20;
    Cluster.await("turns after the last kill", () -> turns.get() >= due);
    ended.set(true);
    for (Future<?> each : work) {
      each.get();
    }
  }

  private void takeTurn(int node, AtomicReference<Holding> current, AtomicInteger turns) {
    try (Holding held = DistributedLock.of(on(node), "l").withTimeToLive(SHORT).lock()) {
      Holding before = current.getAndSet(held);
      assertThat(before == null || !before.isHeld() || !held.isHeld())
          .as("%s and %s", before, held)
          .isTrue();
      turns.incrementAndGet();
      current.compareAndSet(held, null);
    } catch (DEngineException | IllegalStateException down) {
      Cluster.await("the node to start again", () -> cluster.isRunning(node));
    }
  }

  @Test
  void aSemaphoreHasAsManyHoldersAsPermits() throws Exception {
    AtomicInteger inside = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    CountDownLatch all = new CountDownLatch(3);
    List<Future<?>> work = new ArrayList<>();
    for (int i = 0; i < WAITING; i++) {
      Client client = on(1 + i % 3);
      work.add(
          threads.submit(
              () -> {
                try (Holding held = DistributedSemaphore.of(client, "s", 3).acquire()) {
                  most.accumulateAndGet(inside.incrementAndGet(), Math::max);
                  all.countDown();
                  all.await(); // at least once they are all in use
                  assertThat(held.isHeld()).isTrue();
                  inside.decrementAndGet();
                }
                return null;
              }));
    }
    for (Future<?> each : work) {
      each.get();
    }
    assertThat(most).hasValue(3);
  }

  @Test
  void aGroupHasOneLeaderAndHearsOfTheNext() throws Exception {
    BlockingQueue<Optional<String>> heard = new LinkedBlockingQueue<>();
    try (PrefixCache unused = LeaderElection.of(on(3), "group").observe(heard::add)) {
      assertThat(heard.take()).isEmpty();
      Leadership first = LeaderElection.of(on(1), "group").campaign("one");
      assertThat(heard.take()).contains("one");
      Future<Leadership> second =
          threads.submit(() -> LeaderElection.of(on(2), "group").campaign("two"));

      first.proclaim("one, busy");
      assertThat(heard.take()).contains("one, busy");
      assertThat(first.value()).isEqualTo("one, busy");
      first.close();

      assertThat(second.get().isHeld()).isTrue();
      Optional<String> next = heard.take();
      assertThat(next.isEmpty() ? heard.take() : next).contains("two");
      assertThat(LeaderElection.of(on(3), "group").leader()).contains("two");
      assertThatThrownBy(() -> first.proclaim("still here")).isInstanceOf(ClosedException.class);
      second.get().close();
    }
  }

  @Test
  void aBarrierHoldsBackUntilItIsLowered() throws Exception {
    DistributedBarrier barrier = DistributedBarrier.of(on(1), "b");
    assertThat(barrier.await(Duration.ZERO)).isTrue();
    barrier.raise();
    assertThat(barrier.await(Duration.ofMillis(50))).isFalse();
    Future<?> waiting = threads.submit(() -> DistributedBarrier.of(on(2), "b").await());

    barrier.lower();

    waiting.get();
    assertThat(barrier.await(Duration.ZERO)).isTrue();
  }

  @Test
  void aCounterCountsEverything() throws Exception {
    List<Future<?>> work = new ArrayList<>();
    for (int node : cluster.nodes()) {
      work.add(
          threads.submit(
              () -> {
                for (int i = 0; i < 50; i++) {
                  DistributedCounter.of(on(node), "c").add(2);
                }
              }));
    }
    for (Future<?> each : work) {
      each.get();
    }
    DistributedCounter counter = DistributedCounter.of(on(1), "c");
    assertThat(counter.get()).isEqualTo(300);
    assertThatThrownBy(() -> counter.add(Long.MAX_VALUE)).isInstanceOf(ArithmeticException.class);
    on(1).put("/counters/c", "many");
    assertThatThrownBy(counter::get)
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("/counters/c is not an integer: many");
  }

  @Test
  @Tag("slow")
  void instancesComeAndGoAndComeBack() throws Exception {
    BlockingQueue<List<ServiceInstance>> heard = new LinkedBlockingQueue<>();
    ServiceInstance one = new ServiceInstance("b/1", "10.0.0.1:80");
    ServiceInstance two = new ServiceInstance("b2", "10.0.0.2:80");
    ServiceRegistry registry = ServiceRegistry.of(on(1)).withTimeToLive(SHORT);
    try (PrefixCache unused = registry.observe("billing", heard::add)) {
      assertThat(heard.take()).isEmpty();
      ServiceRegistration first = registry.register("billing", one.name(), one.address());
      assertThat(heard.take()).containsExactly(one);
      ServiceRegistration second =
          ServiceRegistry.of(on(2)).register("billing", two.name(), two.address());
      assertThat(heard.take()).containsExactly(one, two);
      assertThat(registry.instances("billing")).containsExactly(one, two);
      assertThat(registry.instances("other")).isEmpty();

      cluster.advance(Duration.ofMinutes(1)); // nobody could renew in time
      Cluster.await(
          "both to be back", () -> registry.instances("billing").equals(List.of(one, two)));
      Cluster.await("the first to know", first::isRegistered);

      second.close();
      assertThat(registry.instances("billing")).containsExactly(one);
      first.close();
      on(1).put("/services/billing/c", "10.0.0.3:80"); // by an application without this class
      assertThat(registry.instances("billing"))
          .containsExactly(new ServiceInstance("c", "10.0.0.3:80"));
    }
  }

  @Test
  @Tag("slow")
  void aCacheFollowsThroughAChangeOfTheLeader() {
    Client client = on(follower());
    client.put("/settings/a", "1");
    try (PrefixCache cache = PrefixCache.follow(client, "/settings/")) {
      assertThat(cache.get("/settings/a")).isEqualTo(client.get("/settings/a"));
      client.put("/settings/a", "2");
      client.put("/settings/b", "1");
      int leader = cluster.awaitLeader();
      cluster.crash(leader);
      cluster.awaitLeader();
      client.delete("/settings/b");
      client.put("/settings/c", "1");

      Cluster.await("the last change", () -> cache.get("/settings/c").isPresent());
      assertThat(cache.entries())
          .isEqualTo(client.scan(dengine.api.Scan.prefix("/settings/")).entries());
    }
    String tooLong = "/".repeat(5000);
    assertThatThrownBy(() -> PrefixCache.follow(client, tooLong))
        .isInstanceOf(InvalidRequestException.class);
  }
}

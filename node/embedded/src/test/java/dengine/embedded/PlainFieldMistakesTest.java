package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.ReadPolicy;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.engine.Persistence;
import dengine.engine.ReplicaStatus;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotPolicy;
import dengine.engine.spi.Clock;
import dengine.fixtures.TestPorts;
import dengine.machine.Codec;
import dengine.machine.Service;
import dengine.machine.SimpleStateMachine;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// An application's mistake fails a call or stops a node, but never changes acknowledged state.
@Timeout(180)
final class PlainFieldMistakesTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  record Add(int amount) implements Command<Void> {}

  record Now() implements Command<Instant> {}

  record Total() implements Query<Integer> {}

  record Tick() {}

  static final class Till {
    final List<Integer> amounts = new ArrayList<>();
    int total;
  }

  static final class Sum implements SimpleStateMachine<String, Integer> {
    private final int factor;
    private int sum;

    Sum(int factor) {
      this.factor = factor;
    }

    @Override
    public Codec<String> codec() {
      return Codec.string();
    }

    @Override
    public Integer apply(String amount) {
      sum += factor * Integer.parseInt(amount);
      return sum;
    }

    @Override
    public OptionalLong digest() {
      throw new AssertionError("not implemented");
    }

    @Override
    public int newestVersion() {
      return factor;
    }

    @Override
    public void save(OutputStream out) throws IOException {
      out.write(sum);
    }

    @Override
    public void load(InputStream in) throws IOException {
      sum = in.read();
    }
  }

  @TempDir Path directory;

  private static Service<Till, Void> till(int factor) {
    return Service.of("till", Till::new)
        .action(
            Add.class,
            (till, add, context) -> {
              till.amounts.add(add.amount);
              till.total += factor * add.amount;
            })
        .command(Now.class, (till, now, context) -> context.now())
        .query(Total.class, (till, total) -> till.total);
  }

  private EngineConfig config() {
    return EngineConfig.of(directory).withDeadline(LONG);
  }

  /// Such a node leaves the same files as a crash.
  private EngineConfig withoutSnapshots() {
    return config().withSnapshots(SnapshotOptions.DEFAULT.withPolicy(SnapshotPolicy.onDemand()));
  }

  private Map<Path, Integer> files() throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file : all.filter(it -> !it.endsWith("LOCK")).toList()) {
        hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  @Test
  void aReplayThatDiffersChangesNothingUntilTheOperatorAcceptsIt() throws IOException {
    try (var node = ServiceReplica.start(withoutSnapshots(), till(1))) {
      node.submit(new Add(5));
    }
    Map<Path, Integer> before = files();
    Service<Till, Void> next = till(2).version(2);

    Throwable refusal = catchThrowable(() -> ServiceReplica.start(config(), next).close());

    assertThat(refusal).hasMessageContainingAll("another state", "declared version 1");
    assertThat(files()).isEqualTo(before);
    System.setProperty("dengine.acceptReplay", refusal.getMessage().replaceAll(".*=", ""));
    try (var node = ServiceReplica.start(withoutSnapshots(), next)) {
      assertThat(node.query(new Total())).isEqualTo(10);
    } finally {
      System.clearProperty("dengine.acceptReplay");
    }
    ServiceReplica.start(config(), next).close();
  }

  @Test
  void aReplayIsCheckedEvenIfTheStateIsTooLargeToCompareWithOtherNodes() {
    IntFunction<Service<Till, Void>> large =
        factor ->
            Service.of("till", Till::new)
                .action(
                    Add.class,
                    (till, add, context) -> {
                      till.amounts.addAll(Collections.nCopies(30_000, add.amount));
                      till.total += factor * add.amount;
                    });
    try (var node = ServiceReplica.start(withoutSnapshots(), large.apply(1))) {
      node.submit(new Add(5));
    }

    assertThatThrownBy(() -> ServiceReplica.start(config(), large.apply(2)).close())
        .hasMessageContaining("another state");
    ServiceReplica.start(config(), large.apply(1)).close();
  }

  @Test
  void aFieldThatTheCopyForACodecForgetsIsNotLost() {
    Function<Till, byte[]> save = till -> new byte[] {(byte) till.total};
    Function<byte[], Till> load =
        bytes -> {
          Till till = new Till();
          till.total = bytes[0];
          return till;
        };
    var forgetfulCopy =
        Service.of("till", Till::new)
            .action(Add.class, (till, add, context) -> till.total += add.amount)
            .stateCodec(Codec.of(save::apply, load::apply))
            .snapshotView(till -> new Till());
    try (var node = ServiceReplica.start(config(), forgetfulCopy)) {
      node.submit(new Add(5));
      node.admin().createSnapshot();
    }

    try (var node =
        ServiceReplica.start(config(), till(1).stateCodec(Codec.of(save::apply, load::apply)))) {
      assertThat(node.query(new Total())).isEqualTo(5);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSimpleMachineIsCheckedByItsResultsAndSavedAtAGracefulStop(boolean memFirst) {
    Persistence persistence =
        memFirst ? new Persistence.MemFirst(Duration.ofMillis(50)) : new Persistence.DiskFirst();
    try (var node = Replica.start(withoutSnapshots(), () -> new Sum(1))) {
      node.submit("5");
    }
    EngineConfig config = config().withPersistence(persistence);

    assertThatThrownBy(() -> Replica.start(config, () -> new Sum(2)).close())
        .hasMessageContaining("other results");

    try (var node = Replica.start(config, () -> new Sum(1))) {
      assertThat(node.submit("1")).isEqualTo(6);
    }
    try (var node = Replica.start(config, () -> new Sum(2))) {
      assertThat(node.submit("1")).isEqualTo(8);
    }
  }

  @Test
  void aSnapshotThatLacksAPartOfTheStateIsNotKept() {
    Codec<Till> unreadable = Codec.of(till -> new byte[0], bytes -> List.<Till>of().getFirst());
    Codec<Till> lossy = Codec.of(till -> new byte[1], bytes -> new Till());
    Map<String, Service<Till, Void>> mistakes =
        Map.of(
            "cannot be restored", till(1).stateCodec(unreadable),
            "incomplete", till(1).stateCodec(lossy).digest(till -> till.total));

    mistakes.forEach(
        (message, service) -> {
          EngineConfig config = EngineConfig.of(directory.resolve(message)).withDeadline(LONG);
          try (var node = ServiceReplica.start(config, service)) {
            node.submit(new Add(5));
            assertThatThrownBy(() -> node.admin().createSnapshot()).hasMessageContaining(message);
          }
          try (var node = ServiceReplica.start(config, service)) {
            assertThat(node.query(new Total())).isEqualTo(5);
          }
        });
  }

  @Test
  @Tag("medium")
  void aStateWhoseDigestThrowsOrIsMissingIsNotCompared() {
    AtomicBoolean broken = new AtomicBoolean();
    var service = till(1).digest(till -> 1 / (broken.get() ? 0 : 1));
    try (var node = ServiceReplica.start(config(), service)) {
      await().until(() -> stateOf(node) == ReplicaStatus.State.AGREES);
      broken.set(true);
      node.submit(new Add(1));
      await().until(() -> stateOf(node) == ReplicaStatus.State.NOT_COMPARED);
    }
    try (var node = ServiceReplica.start(config(), till(1))) {
      await().until(() -> stateOf(node) == ReplicaStatus.State.AGREES);
      CompletableFuture.allOf(
              IntStream.range(0, 20_000)
                  .mapToObj(i -> node.submitAsync(new Add(1)))
                  .toArray(CompletableFuture<?>[]::new))
          .exceptionally(overloaded -> null)
          .join();
      while (node.query(new Total()) <= 20_000) {
        node.submit(new Add(1));
      }
      await().until(() -> stateOf(node) == ReplicaStatus.State.NOT_COMPARED);
    }
  }

  private static ReplicaStatus.State stateOf(EmbeddedNode node) {
    return node.node().replicas().member(1).orElseThrow().state();
  }

  @Test
  void aPredicateThatThrowsRejectsOnlyItsCommand() {
    var service = till(1).version(2).extended(Add.class, add -> 1 / add.amount > 0);
    try (var node = ServiceReplica.start(config(), service)) {
      assertThat(node.submitAsync(new Add(0)).exceptionNow())
          .isInstanceOf(InvalidRequestException.class)
          .hasCauseInstanceOf(ArithmeticException.class);
    }
  }

  @Test
  void queriesRunAFewAtATimeAndNotAfterTheirDeadline() {
    Semaphore gate = new Semaphore(0);
    AtomicInteger started = new AtomicInteger();
    int count = 3 * Math.max(4, Runtime.getRuntime().availableProcessors());
    try (var node = Replica.start(config(), () -> new Sum(1))) {
      node.submit("1");
      Function<Sum, Integer> slow =
          sum -> {
            started.incrementAndGet();
            gate.acquireUninterruptibly();
            return sum.sum;
          };
      var running =
          Stream.generate(() -> node.readAsync(slow, ReadPolicy.EVENTUAL)).limit(count).toList();
      var late = node.readAsync(slow, ReadPolicy.EVENTUAL, Duration.ofMillis(1));
      await().pollDelay(Duration.ofMillis(50)).until(() -> started.get() == count / 3);

      gate.release(count + 1);

      assertThat(running.stream().map(CompletableFuture::join)).containsOnly(1);
      assertThatThrownBy(late::join).hasCauseInstanceOf(ClusterUnavailableException.class);
      assertThat(started).hasValue(count);
    }
  }

  @Test
  void anOperatorResetsATimeOfDayThatIsAhead() {
    AtomicLong ahead = new AtomicLong(Duration.ofDays(365).toMillis());
    Clock clock = clockThatIs(ahead);
    try (var node = ServiceReplica.builder(config(), till(1)).clock(clock).start()) {
      Instant wrong = node.submit(new Now());
      ahead.set(0);
      assertThat(node.submit(new Now())).isAfterOrEqualTo(wrong);
      assertThat(node.service().worker().health().warnings())
          .singleElement()
          .asString()
          .contains("ahead of the clocks", "reset-time");

      node.resetTimeOfDay();

      assertThat(node.submit(new Now())).isBefore(wrong.minus(Duration.ofDays(364)));
      assertThat(node.service().worker().health().warnings()).isEmpty();
    }
  }

  @Test
  void timersAloneTriggerTheSnapshotByAge() {
    var service =
        Service.of("till", Till::new)
            .action(
                Add.class, (till, add, at) -> at.schedule("", Duration.ofMillis(50), new Tick()))
            .timer(Tick.class, (till, tick, at) -> at.schedule("", Duration.ofMillis(50), tick));
    var policy = new SnapshotPolicy.Age(Duration.ofMillis(200));
    try (var node =
        ServiceReplica.start(
            config().withSnapshots(SnapshotOptions.DEFAULT.withPolicy(policy)), service)) {
      node.submit(new Add(1));

      await().until(() -> node.node().snapshotActivity().taken() > 4);
    }
  }

  @Test
  @Tag("slow")
  void aCommandJustAfterAllClocksHaveJumpedGetsTheNewTime() {
    AtomicLong ahead = new AtomicLong();
    List<String> addresses = Stream.generate(TestPorts::address).limit(3).toList();
    List<ServiceReplica<Till, Void>> nodes = new ArrayList<>();
    try {
      for (int id = 1; id <= 3; id++) {
        var config =
            ServerConfig.builder()
                .forReplica()
                .set("cluster.node_id", String.valueOf(id))
                .set("cluster.initial_cluster", "1=%s,2=%s,3=%s".formatted(addresses.toArray()))
                .set("cluster.listen_address", addresses.get(id - 1))
                .set("cluster.db_root_dir", directory.resolve("node-" + id).toString())
                .set("raft.general_raft_timeout_duration_in_ms", "40s");
        nodes.add(
            ServiceReplica.builder(config.build(), till(1)).clock(clockThatIs(ahead)).start());
      }
      Instant before = nodes.getFirst().submit(new Now());

      ahead.set(Duration.ofDays(2).toMillis());

      assertThat(nodes.getFirst().submit(new Now())).isAfter(before.plus(Duration.ofDays(1)));
    } finally {
      nodes.parallelStream().forEach(ServiceReplica::close);
    }
  }

  private static Clock clockThatIs(AtomicLong ahead) {
    return new Clock() {
      @Override
      public long nanoTime() {
        return System.nanoTime();
      }

      @Override
      public long wallMillis() {
        return System.currentTimeMillis() + ahead.get();
      }
    };
  }
}

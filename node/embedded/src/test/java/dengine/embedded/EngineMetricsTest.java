package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotPolicy;
import dengine.engine.spi.MetaStore;
import dengine.kv.KeyValueStore;
import dengine.kv.memory.KvStore;
import dengine.storage.FileStorageEngine;
import dengine.storage.file.Disk;
import dengine.storage.file.StorageOptions;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The metrics of an engine in an application's registry.
@Timeout(120)
final class EngineMetricsTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final MeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void theLimitOfTheLogGrowsWhenALargeStatePostponesSnapshots() {
    try (EmbeddedEngine engine = measured(EngineConfig.of(directory).withDeadline(LONG))) {
      engine.waitReady(LONG);
      for (int i = 0; i < 20; i++) {
        engine.client().put("large" + i, "x".repeat(1 << 20));
      }
      engine.node().snapshot().join();

      engine.client().put("k", "v");
      engine.node().snapshot().join();

      assertThat(value("dengine.log.limit.entries")).isGreaterThan(100_000 + 2 * 100_000);
    }
  }

  @Test
  void theLogAndItsLimitAreThereToBeCompared() {
    try (EmbeddedEngine engine = measured(EngineConfig.of(directory))) {
      engine.waitReady(LONG);
      engine.client().put("greeting", "hello");

      assertThat(value("dengine.log.entries")).isPositive();
      assertThat(value("dengine.log.bytes")).isPositive();
      assertThat(value("dengine.log.limit.entries")).isEqualTo(100_000 + 2 * 100_000);
      assertThat(value("dengine.log.limit.bytes"))
          .isEqualTo((256 + 2 * 256 + 3 * 64) * (double) (1 << 20));
    }
  }

  @Test
  void timeThatTheCertificateHasLeftIsKnown() throws IOException {
    CertificateAuthority issuer = CertificateAuthority.create("test", Duration.ofDays(9));
    Path ca = directory.resolve("ca.crt");
    Path certificate = directory.resolve("node.crt");
    Path key = directory.resolve("node.key");
    issuer.own().write(ca, directory.resolve("ca.key"));
    issuer
        .node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, Duration.ofDays(3))
        .write(certificate, key);
    NodeTls tls = NodeTls.required(TlsFiles.trusting(ca).withIdentity(certificate, key));
    EngineConfig config =
        EngineConfig.of(1, List.of(MemberAddress.voter(1, "127.0.0.1:0")), directory.resolve("a"));

    try (EmbeddedEngine unused = measured(config.withTls(tls))) {
      assertThat(value("dengine.tls.certificate.remaining"))
          .isBetween(Duration.ofDays(2).toSeconds() * 1.0, Duration.ofDays(3).toSeconds() * 1.0);
    }
    try (EmbeddedEngine unused = measured(EngineConfig.of(directory.resolve("b")))) {
      assertThat(value("dengine.tls.certificate.remaining")).isNaN();
    }
  }

  @Test
  void keysAreCountedAndThoseThatExpire() {
    try (EmbeddedEngine engine = measured(EngineConfig.of(directory))) {
      engine.waitReady(LONG);
      Client client = engine.client();
      client.put("stays", "x");
      try (Watch watch = client.watch("goes")) {
        client.put("goes", "x", Duration.ofMillis(1));
        for (boolean gone = false; !gone; ) {
          gone = watch.next() instanceof WatchEvent.Delete;
        }
      }

      assertThat(value("dengine.store.keys")).isEqualTo(1);
      assertThat(value("dengine.store.expired")).isEqualTo(1);
      assertThat(value("dengine.store.live")).isBetween("staysx".length() + 44.0, 200.0);
      assertThat(value("dengine.store.held")).isGreaterThan(value("dengine.store.live"));
      assertThat(value("dengine.store.index")).isPositive();
    }
  }

  @Test
  void releaseReplicaStateAndReadinessAreReported() {
    try (EmbeddedEngine engine = measured(EngineConfig.of(directory))) {
      engine.waitReady(LONG);
      Awaitility.await().until(() -> value("dengine.node.ready") == 1);

      engine.admin().drain(true);

      assertThat(value("dengine.node.ready")).isZero();
      assertThat(registry.get("dengine.release.info").gauge().getId().getTag("release"))
          .isNotEmpty()
          .isEqualTo(engine.node().replicas().members().getFirst().release());
      assertThat(registry.get("dengine.replica.state").tag("member", "1").gauges()).hasSize(5);
    }
  }

  @Test
  void aClosedStoreHasNoSize() {
    KvStore honest = new KvStore();
    AtomicBoolean closed = new AtomicBoolean();
    KeyValueStore store =
        (KeyValueStore)
            Proxy.newProxyInstance(
                KeyValueStore.class.getClassLoader(),
                new Class<?>[] {KeyValueStore.class},
                (unused, method, arguments) -> {
                  if (closed.get() && method.getName().equals("footprint")) {
                    throw new IllegalStateException("closed");
                  }
                  return method.invoke(honest, arguments);
                });
    try (EmbeddedEngine engine =
        EmbeddedEngine.builder(EngineConfig.of(directory)).store(store).start()) {
      new EngineMetrics(engine).bindTo(registry);

      assertThat(value("dengine.store.keys")).isZero();
      closed.set(true);
      assertThat(value("dengine.store.keys")).isNaN();
    }
  }

  @Test
  void aRestartedEngineSilentlyReplacesItsMeters() {
    try (LoggedLines log = new LoggedLines(EngineMetrics.class)) {
      for (int life = 0; life < 2; life++) {
        try (EmbeddedEngine engine = measured(EngineConfig.of(directory))) {
          engine.waitReady(LONG);

          assertThat(value("dengine.raft.leading")).as("life %d", life).isEqualTo(1);
        }
      }
      assertThat(log.lines()).isEmpty();
    }
  }

  @Test
  void replacingTheMetersOfAnotherRunningNodeLogsAWarning() {
    try (LoggedLines log = new LoggedLines(EngineMetrics.class);
        EmbeddedEngine first = measured(EngineConfig.of(directory.resolve("first")));
        EmbeddedEngine second = EmbeddedEngine.start(directory.resolve("second"))) {
      new EngineMetrics(first).bindTo(registry);
      new EngineMetrics(second).bindTo(new SimpleMeterRegistry());
      assertThat(log.lines()).isEmpty();

      new EngineMetrics(second).bindTo(registry);

      assertThat(log.lines())
          .singleElement()
          .asString()
          .startsWith("WARNING event=meters-replaced node=1");
    }
  }

  @Test
  void theLimitOfTheLogFollowsItsSegmentSize() {
    try (EmbeddedEngine engine =
        EmbeddedEngine.builder(EngineConfig.of(directory))
            .storageOptions(StorageOptions.DEFAULT.withSegmentBytes(1 << 20))
            .start()) {
      new EngineMetrics(engine).bindTo(registry);

      assertThat(value("dengine.log.limit.bytes"))
          .isEqualTo((256 + 2 * 256 + 3) * (double) (1 << 20));
    }
  }

  @Test
  void aCustomStorageHasNoMetricsOfFiles() {
    MetaStore.Identity identity = new MetaStore.Identity(17, 1);
    try (EmbeddedEngine engine =
        EmbeddedEngine.builder(EngineConfig.of(directory.resolve("nothing")).withClusterId(17))
            .openStorage(FileStorageEngine.open(directory, identity, StorageOptions.DEFAULT))
            .start()) {
      new EngineMetrics(engine).bindTo(registry);

      assertThat(registry.getMeters())
          .extracting(meter -> meter.getId().getName())
          .contains("dengine.log.entries", "dengine.log.limit.entries")
          .doesNotContain(
              "dengine.log.bytes",
              "dengine.log.limit.bytes",
              "dengine.disk.free",
              "dengine.disk.total");
    }
  }

  @Test
  void withSnapshotsOnDemandTheLogHasNoLimit() {
    EngineConfig byHand = EngineConfig.of(directory).withSnapshots(snapshots(2));

    try (EmbeddedEngine unused = measured(byHand)) {
      assertThat(registry.find("dengine.log.limit.entries").meter()).isNull();
      assertThat(registry.find("dengine.log.limit.bytes").meter()).isNull();
    }
  }

  @Test
  void aSnapshotIsCountedAndItsAgeAndSizeAreThere() {
    try (EmbeddedEngine engine = measured(EngineConfig.of(directory))) {
      engine.waitReady(LONG);
      assertThat(value("dengine.snapshot.taken")).isZero();
      engine.client().put("greeting", "hello");

      engine.admin().createSnapshot();

      assertThat(value("dengine.snapshot.taken")).isEqualTo(1);
      assertThat(value("dengine.snapshot.bytes")).isPositive();
      assertThat(value("dengine.snapshot.age")).isNotNegative();
      assertThat(value("dengine.snapshot.failed")).isZero();
    }
  }

  @Test
  void deletedFilesAreCountedUntilTheirSpaceIsFree() throws Exception {
    CountDownLatch resume = new CountDownLatch(1);
    CountDownLatch begun = new CountDownLatch(1);
    try (EmbeddedEngine engine =
        EmbeddedEngine.builder(EngineConfig.of(directory).withSnapshots(snapshots(1)))
            .storageOptions(StorageOptions.DEFAULT.withDisk(deletesLater(begun, resume)))
            .start()) {
      new EngineMetrics(engine).bindTo(registry);
      engine.waitReady(LONG);
      engine.client().put("greeting", "hello");
      long bytes = engine.node().snapshot().get().bytes();
      assertThat(value("dengine.disposal.waiting")).isZero();
      engine.client().put("greeting", "hello again");

      engine.admin().createSnapshot();

      begun.await();
      assertThat(value("dengine.disposal.waiting")).isEqualTo((double) bytes);
      resume.countDown();
      Awaitility.await().until(() -> value("dengine.disposal.waiting") == 0);
    }
  }

  private static Disk deletesLater(CountDownLatch begun, CountDownLatch resume) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (unused, method, arguments) -> {
              if (method.getName().equals("deleteInSteps")) {
                begun.countDown();
                resume.await();
              }
              try {
                return method.invoke(Disk.system(), arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Test
  void callsThatANodeWithoutALeaderCannotServeAreCounted() {
    EngineConfig lonely =
        EngineConfig.of(
            1,
            List.of(MemberAddress.voter(1, "127.0.0.1:0"), MemberAddress.voter(2, "127.0.0.1:2")),
            directory);
    try (EmbeddedEngine engine = measured(lonely)) {
      double before = failures();

      assertThatThrownBy(
              () -> engine.client().withDeadline(Duration.ofMillis(50)).put("greeting", "hello"))
          .isInstanceOf(DEngineException.class);
      assertThatThrownBy(
              () -> engine.client().withDeadline(Duration.ofMillis(50)).delete("greeting"))
          .isInstanceOf(DEngineException.class);

      assertThat(failures()).isEqualTo(before + 2);
    }
  }

  @Test
  void theDiskAndTheLimitsAreThere() {
    try (EmbeddedEngine unused = measured(EngineConfig.of(directory))) {
      assertThat(value("dengine.disk.free"))
          .isPositive()
          .isLessThanOrEqualTo(value("dengine.disk.total"));
      for (String limit :
          List.of(
              "dengine.engine.limit.calls",
              "dengine.raft.limit.unapplied",
              "dengine.raft.limit.pending.reads",
              "dengine.watch.limit.watchers")) {
        assertThat(value(limit)).as(limit).isPositive();
      }
    }
  }

  @Test
  void metersKeepWorkingWhenTheApplicationDropsEngineMetrics() throws Exception {
    ReferenceQueue<EngineMetrics> collected = new ReferenceQueue<>();
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory)) {
      engine.waitReady(LONG);
      WeakReference<EngineMetrics> bound = bound(engine, collected);
      while (collected.remove(100) == null) {
        System.gc();
      }
      assertThat(bound.get()).isNull();

      assertThat(registry.getMeters())
          .filteredOn(meter -> !meter.getId().getName().startsWith("dengine.snapshot."))
          .filteredOn(meter -> !meter.getId().getName().startsWith("dengine.tls."))
          .hasSizeGreaterThan(30)
          .allSatisfy(meter -> assertThat(value(meter)).as(meter.getId().getName()).isNotNaN());
      assertThat(value("dengine.raft.leading")).isEqualTo(1);
      assertThat(value("dengine.log.fsync")).isPositive();
    }
  }

  private WeakReference<EngineMetrics> bound(
      EmbeddedEngine engine, ReferenceQueue<EngineMetrics> collected) {
    EngineMetrics metrics = new EngineMetrics(engine);
    metrics.bindTo(registry);
    return new WeakReference<>(metrics, collected);
  }

  private EmbeddedEngine measured(EngineConfig config) {
    EmbeddedEngine engine = EmbeddedEngine.start(config);
    new EngineMetrics(engine).bindTo(registry);
    return engine;
  }

  private static SnapshotOptions snapshots(int retained) {
    SnapshotOptions standard = SnapshotOptions.DEFAULT;
    return new SnapshotOptions(
        SnapshotPolicy.onDemand(),
        retained,
        standard.retainedLogEntries(),
        standard.retainedLogBytes(),
        standard.writeBytesPerSecond(),
        standard.transferBytesPerSecond(),
        standard.pieceBytes(),
        standard.piecesInFlight(),
        standard.concurrentSends(),
        standard.pieceTimeout(),
        standard.idleTimeout());
  }

  private double value(String name) {
    return value(registry.get(name).meter());
  }

  private static double value(Meter meter) {
    return meter.measure().iterator().next().getValue();
  }

  private double failures() {
    return registry.get("dengine.client.failures").functionCounters().stream()
        .mapToDouble(counter -> counter.count())
        .sum();
  }
}

package dengine.embedded.backup;

import static org.awaitility.Awaitility.await;

import dengine.api.Admin;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.backup.archive.Archive;
import dengine.embedded.backup.archive.LogArchiver;
import dengine.embedded.backup.archive.ReplayPlan;
import dengine.embedded.backup.archive.Target;
import dengine.engine.file.PortableFiles;
import dengine.grpc.admin.BackupSummary;
import dengine.proto.v1.ArchiveStatus;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.storage.file.Disk;
import dengine.storage.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A single node with backups, whose intervals are short and whose volume can hang or fill up.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class BackedUpNode {
  static final Duration LONG = Duration.ofSeconds(60);
  static final Duration SHORT = Duration.ofMillis(20);

  @TempDir Path root;
  final HangingDisk disk = new HangingDisk();

  /// Hangs the questions about free space, which [#disk] still answers.
  final HangingDisk space = new HangingDisk();

  /// Whether writes fail although there seems to be space, as with a quota.
  volatile boolean rejectsWrites;

  /// Replaces the next listing of the archive that the thread `dengine-backup` makes.
  final AtomicReference<Callable<List<Path>>> nextListing = new AtomicReference<>();

  volatile long freeBytes = Long.MAX_VALUE;
  volatile boolean isOnDataDisk;
  String data = "data";
  Duration gapInterval = Duration.ofHours(1);
  Duration markInterval = SHORT;
  Duration maxWait = LONG;
  Runnable stopSchedule = () -> {};
  EmbeddedEngine engine;
  ScheduledBackups schedule;

  @AfterEach
  void stop() {
    disk.respond();
    space.respond();
    stopSchedule.run();
    engine.close();
  }

  Path backdate(Path backup, Duration age) throws IOException {
    var names = new BackupDirectory(directory(), owner());
    return Files.move(backup, names.file(Instant.now().minus(age)));
  }

  void mount(Path volume) throws IOException {
    Path link = Files.createSymbolicLink(root.resolve("link"), volume);
    PortableFiles.rename(link, directory());
  }

  /// Adds the files that the target lacks.
  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.toList()) {
        Path target = to.resolve(from.relativize(file));
        if (Files.notExists(target)) {
          Files.copy(file, target);
        }
      }
    }
  }

  String problem() {
    return summary().problem().orElse("");
  }

  BackupSummary summary() {
    return BackupSummary.of(schedule.status()).orElseThrow();
  }

  String lastFile() {
    return schedule.status().getBackup().getLastFile();
  }

  ServerConfigBuilder scheduled() {
    return continuous().set("backup.continuous", "false");
  }

  /// How far the newest moment that can be restored lies after the scheduled backup.
  long millisBeyondBackup() {
    return schedule.age().toMillis() - status().getAgeMs();
  }

  /// Compacts the log while the archive's disk hangs.
  void causeGap() {
    int before = disk.hungCalls();
    disk.hang();
    until(() -> disk.hungCalls() > before && status().getAgeMs() > 200);
    compactPastAWrite();
    disk.respond();
  }

  void compactPastAWrite() {
    long missed = put();
    until(
        () -> {
          var _ = put();
          engine.node().snapshot().join();
          return engine.node().status().history().firstIndex() > missed + 1;
        });
  }

  void start(ServerConfigBuilder config) {
    startNode(node());
    startSchedule(config);
    until(() -> status().getContinuesBackup());
  }

  void startNode(ServerConfigBuilder config) {
    engine = EmbeddedEngine.builder(config.build()).start();
    engine.waitReady(LONG);
  }

  void startSchedule(ServerConfigBuilder config) {
    LongSupplier free = space.behind(LongSupplier.class, () -> freeBytes);
    var options =
        new BackupOptions(
            disk.behind(Disk.class, withQuota(Disk.class, Disk.system())),
            _ -> free.getAsLong(),
            (_, _) -> isOnDataDisk,
            new LogArchiver.Intervals(markInterval, SHORT),
            gapInterval,
            maxWait);
    Admin admin = withQuota(Admin.class, engine.admin());
    var directory = new DataDirectory(root.resolve(data), false);
    var started =
        new ScheduledBackups(engine.node(), admin, config.build(), directory, 1L << 30, options);
    schedule = started;
    started.start();
    stopSchedule =
        () -> {
          started.close();
          started.archiver().ifPresent(ArchiveThread::stop);
        };
  }

  /// Passes the writes to the archive's files and to backups through [#beforeWrite], and applies
  /// [#nextListing].
  private <T> T withQuota(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              if (method.getName().equals("write")) {
                beforeWrite();
              } else if (method.getName().equals("saveExistingSnapshot")) {
                arguments[0] = withQuota((OutputStream) arguments[0]);
              } else if (method.getName().equals("list")
                  && Thread.currentThread().getName().equals("dengine-backup")
                  && nextListing.get() != null) {
                return nextListing.getAndSet(null).call();
              }
              try {
                Object result = method.invoke(target, arguments);
                return result instanceof Disk.File file ? withQuota(Disk.File.class, file) : result;
              } catch (InvocationTargetException failure) {
                throw failure.getTargetException();
              }
            }));
  }

  private OutputStream withQuota(OutputStream backup) {
    return new OutputStream() {
      @Override
      public void write(int oneByte) throws IOException {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        backup.write(bytes, offset, length);
        disk.behind(Runnable.class, () -> {}).run();
        beforeWrite();
      }
    };
  }

  private void beforeWrite() throws IOException {
    if (rejectsWrites) {
      throw new IOException("No space left on device");
    }
  }

  ServerConfigBuilder node() {
    return ServerConfig.builder()
        .set("cluster.db_root_dir", root.resolve(data).toString())
        .set("cluster.listen_address", "127.0.0.1:0")
        .set("raft.snapshot.retained_log_entries", "1");
  }

  ServerConfigBuilder continuous() {
    return node().set("backup.directory", directory().toString()).set("backup.continuous", "true");
  }

  long put() {
    return engine.client().withDeadline(LONG).put("k", "v");
  }

  long putAndArchive() {
    long revision = put();
    until(() -> archive().files().stream().anyMatch(file -> file.lastIndex() >= revision));
    return revision;
  }

  /// The last revision that a replay of this backup reaches.
  long reach(Path backup) throws IOException {
    return plan(backup, new Target.Latest()).revision();
  }

  ReplayPlan plan(Path backup, Target target) throws IOException {
    try (SnapshotFile file = SnapshotFile.open(Disk.system(), backup)) {
      Instant created = Instant.ofEpochMilli(file.snapshot().createdMillis());
      var base = new ReplayPlan.Base(file.clusterId(), file.snapshot().point(), created);
      return ReplayPlan.of(archive(), base, target, _ -> {});
    }
  }

  ArchiveStatus status() {
    return schedule.status().getBackup().getArchive();
  }

  Path directory() {
    return root.resolve("backups");
  }

  Archive archive() {
    return Archive.in(Disk.system(), directory(), owner());
  }

  String owner() {
    return "node1-%016x".formatted(engine.node().incarnation());
  }

  Path afterGap() throws IOException {
    return backups().stream().filter(it -> it.toString().endsWith("-gap.snap")).toList().getLast();
  }

  List<Path> backups() throws IOException {
    return Files.notExists(directory())
        ? List.of()
        : Disk.system().list(directory()).stream()
            .filter(it -> it.toString().endsWith(".snap"))
            .toList();
  }

  static String permissions(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  static void until(Callable<Boolean> condition) {
    await().pollInterval(SHORT).atMost(LONG).until(condition);
  }
}

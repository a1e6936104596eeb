package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.KeyValue;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.StorageException;
import dengine.raft.Membership;
import dengine.storage.CustomStorage;
import dengine.storage.FileStorageEngine;
import dengine.storage.NewDirectory;
import dengine.storage.OfflineDirectory;
import dengine.storage.file.Disk;
import dengine.storage.file.StorageOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A data directory and an application's storage serve only together. The built-in engine, in a
/// directory of its own, stands in for the application's.
final class CustomStorageTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Identity NODE = new Identity(5, 1);
  private static final Consumer<EmbeddedEngine> WRITE = node -> node.client().put("key", "value");
  private static final Consumer<EmbeddedEngine> READ =
      node -> assertThat(node.client().get("key").map(KeyValue::text)).contains("value");

  private enum Parts {
    LOG,
    LOG_AND_SNAPSHOTS
  }

  @TempDir Path root;

  @Test
  void aNodeWithDataKeepsItsKindOfStorage() {
    run(builder("built-in"), WRITE);
    run("data", "log", Parts.LOG, WRITE);

    assertThatThrownBy(() -> run("built-in", "new", Parts.LOG, READ))
        .hasMessageContainingAll("uses the built-in storage", "dengine snapshot restore");
    assertThatThrownBy(() -> run(builder("data"), READ))
        .hasMessageContainingAll("custom storage", "storage(...)");
    assertThatThrownBy(() -> run("data", "log", Parts.LOG_AND_SNAPSHOTS, READ))
        .hasMessageContaining("Start it with storage(log).");
    assertThatThrownBy(() -> OfflineDirectory.open(Disk.system(), root.resolve("data")))
        .hasMessageContaining("dengine snapshot save --any-node");
    run(builder("built-in"), READ);
    run("data", "log", Parts.LOG, READ);
  }

  @Test
  void neitherHalfStartsWithoutTheOther() {
    run("data", "log", Parts.LOG, WRITE);
    run("other-data", "other-log", Parts.LOG, WRITE);

    assertThatThrownBy(() -> run("data", "unmounted", Parts.LOG, READ))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("is at term 0, but has been at term 1");
    assertThatThrownBy(() -> run("unmounted-data", "log", Parts.LOG, READ))
        .hasMessageContaining("has no identity");
    assertThatThrownBy(() -> run("data", "other-log", Parts.LOG, READ))
        .hasMessageContaining("belongs to another cluster");
    run("data", "log", Parts.LOG, READ);
  }

  @Test
  void aBackupOfCustomSnapshotsIsRestoredToAnyKindOfStorage() throws IOException {
    Path backup = root.resolve("backup.snap");
    run("data", "log", Parts.LOG_AND_SNAPSHOTS, WRITE.andThen(node -> save(node, backup)));
    var founding = new NewDirectory.Founding(new Identity(77, 1), 9, Membership.of(1));
    for (String name : new String[] {"built-in", "LOG", "LOG_AND_SNAPSHOTS"}) {
      NewDirectory.restore(StorageOptions.DEFAULT, backup, root.resolve(name), founding);
    }

    run(builder("built-in"), READ);
    assertThatThrownBy(() -> run("LOG", "log", Parts.LOG, READ))
        .hasMessageContaining("already has data");
    run("LOG", "new-log", Parts.LOG, READ);
    for (int start = 0; start < 2; start++) {
      run("LOG_AND_SNAPSHOTS", "new-both", Parts.LOG_AND_SNAPSHOTS, READ);
    }
    assertThat(root.resolve("LOG_AND_SNAPSHOTS")).isDirectoryNotContaining("glob:**.{snap,seg}");
  }

  @Test
  void anEngineOfAnEarlierReleaseStartsOnceItsIdentityHasBeenMigrated() {
    run(builder("old"), WRITE.andThen(node -> node.admin().drainPersistently()));
    assertThatThrownBy(() -> run("data", "old", Parts.LOG_AND_SNAPSHOTS, READ))
        .hasMessageContaining("CustomStorage.migrate(");
    run(builder("used"), WRITE);

    long incarnation;
    try (var old = FileStorageEngine.open(root.resolve("old"), NODE)) {
      incarnation = old.meta().incarnation();
      CustomStorage.migrate(old.meta(), root.resolve("data"));
      CustomStorage.migrate(old.meta(), root.resolve("data"));
      assertThatThrownBy(() -> CustomStorage.migrate(old.meta(), root.resolve("used")))
          .hasMessageContaining("has other data");
    }

    run(
        "data",
        "old",
        Parts.LOG_AND_SNAPSHOTS,
        READ.andThen(
            node -> {
              assertThat(node.node().incarnation()).isEqualTo(incarnation);
              assertThat(node.admin().isDraining()).isTrue();
            }));
  }

  private static void save(EmbeddedEngine node, Path backup) {
    try (OutputStream out = Files.newOutputStream(backup)) {
      var unused = node.admin().saveSnapshot(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private EmbeddedEngine.Builder builder(String directory) {
    return EmbeddedEngine.builder(
        EngineConfig.of(root.resolve(directory))
            .withClusterId(NODE.clusterId())
            .withDeadline(LONG));
  }

  private void run(String directory, String storage, Parts parts, Consumer<EmbeddedEngine> use) {
    try (var own = FileStorageEngine.open(root.resolve(storage), NODE)) {
      if (own.meta().identity().isEmpty()) {
        own.meta().establish(NODE, 1);
      }
      var node = builder(directory);
      run(
          parts == Parts.LOG ? node.storage(own.log()) : node.storage(own.log(), own.snapshots()),
          use);
    }
  }

  private static void run(EmbeddedEngine.Builder builder, Consumer<EmbeddedEngine> use) {
    try (EmbeddedEngine node = builder.start()) {
      node.waitReady(LONG);
      use.accept(node);
    }
  }
}

package dengine.examples.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.KeyValue;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.StorageException;
import dengine.raft.Effect.Persist;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.storage.NewDirectory;
import dengine.storage.file.StorageOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the journal in an engine, and with an I/O failure that the conformance suite omits.
final class JournalStorageTest {

  @TempDir Path folder;

  @Test
  void aNodeKeepsItsDataAcrossRestarts() {
    for (String expected : List.of("nothing", "hello", "hello")) {
      try (EmbeddedEngine engine = start("node")) {
        assertThat(greeting(engine)).isEqualTo(expected);
        engine.client().put("greeting", "hello");
      }
    }
  }

  @Test
  void aBackupIsRestoredIntoAnEmptyJournal() throws IOException {
    Path backup = folder.resolve("backup.snap");
    try (EmbeddedEngine engine = start("lost");
        OutputStream out = Files.newOutputStream(backup)) {
      engine.client().put("greeting", "hello");
      var unused = engine.admin().saveSnapshot(out);
    }

    // An operator would run: dengine snapshot restore backup.snap --dir restored/data
    var founding = new NewDirectory.Founding(new Identity(5, 1), 7, Membership.of(1));
    NewDirectory.restore(StorageOptions.DEFAULT, backup, folder.resolve("restored/data"), founding);

    for (String expected : List.of("hello", "again")) {
      try (EmbeddedEngine engine = start("restored")) {
        assertThat(greeting(engine)).isEqualTo(expected);
        engine.client().put("greeting", "again");
      }
    }
  }

  private EmbeddedEngine start(String name) {
    Path home = folder.resolve(name);
    EmbeddedEngine engine =
        EmbeddedEngine.builder(EngineConfig.of(home.resolve("data")))
            .storage(new JournalStorage(home.resolve("journal")))
            .start();
    engine.waitReady(Duration.ofSeconds(30));
    return engine;
  }

  private static String greeting(EmbeddedEngine engine) {
    return engine.client().get("greeting").map(KeyValue::text).orElse("nothing");
  }

  @Test
  void aFailureIsFinal() throws Exception {
    try (JournalStorage storage = new JournalStorage(folder)) {
      Persist vote = new Persist(1, Optional.of(new HardState(1, 1)), 0, List.of());
      Thread.currentThread().interrupt(); // closes the file

      assertThatThrownBy(() -> storage.append(List.of(vote)))
          .isInstanceOf(StorageException.IoFailure.class);
      assertThat(Thread.interrupted()).isTrue();
      assertThatThrownBy(storage::force).isInstanceOf(StorageException.IoFailure.class);
    }
  }
}

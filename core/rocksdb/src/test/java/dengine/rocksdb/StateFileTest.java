package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A store whose file `STATE` is corrupt.
final class StateFileTest {

  @TempDir Path directory;

  @BeforeEach
  void fill() {
    try (RocksStore store = RocksStore.open(RocksOptions.of(directory))) {
      FixedLog.applyUpTo(store, 10);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "eengine-rocksdb 1\nstate-1\n",
        "dengine-rocksdb 1\nstate-3\n",
        "dengine-rocksdb 1\nstatd-1\n"
      })
  void theStateIsRebuiltAndTheDatabaseIsKept(String corrupt) throws IOException {
    Files.writeString(directory.resolve("STATE"), corrupt);

    assertThatThrownBy(() -> RocksStore.open(RocksOptions.of(directory)))
        .hasMessageContaining("can be rebuilt");
    try (RocksStore store = RocksStore.openOrRebuild(RocksOptions.of(directory))) {
      assertThat(store.appliedIndex()).isZero();
    }

    assertThat(directory.resolve("corrupt")).isDirectoryContaining("glob:**.sst");
  }

  @Test
  void theDirectoryOfANewerReleaseIsLeftAlone() throws IOException {
    Files.writeString(directory.resolve("STATE"), "dengine-rocksdb 3\nstate-1\n");

    assertThatThrownBy(() -> RocksStore.openOrRebuild(RocksOptions.of(directory)))
        .isInstanceOf(StorageException.ForeignFormat.class)
        .hasMessageContaining("aside");
    assertThat(directory.resolve("state-1")).exists();
  }
}

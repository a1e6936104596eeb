package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory with open files cannot be moved")
final class ReplacedDirectoryTest {

  @TempDir Path parent;

  @Test
  void closingLeavesAStoreAloneThatHasTakenThePlaceOfThisOne() throws IOException {
    Path path = parent.resolve("state");
    Path other = parent.resolve("other");
    try (RocksStore store = RocksStore.open(RocksOptions.of(other))) {
      TestStores.fill(store, 5, 100);
    }
    List<Path> before;

    try (RocksStore store = RocksStore.open(RocksOptions.of(path))) {
      TestStores.fill(store, 9, 100);
      Files.move(path, parent.resolve("aside"));
      Files.move(other, path);
      before = files(path);
    }

    assertThat(files(path)).isEqualTo(before);
    assertThat(RocksStore.verify(path)).isEqualTo(5);
  }

  @Test
  void aDeletedStoreClosesAndItsPathCanBeUsedAgain() throws IOException {
    Path path = parent.resolve("state");
    try (RocksStore store = RocksStore.open(RocksOptions.of(path))) {
      TestStores.fill(store, 9, 100);
      PortableFiles.deleteTree(path);
    }

    assertThat(path).doesNotExist();
    try (RocksStore store = RocksStore.open(RocksOptions.of(path))) {
      assertThat(store.revision()).isZero();
    }
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.sorted().toList();
    }
  }
}

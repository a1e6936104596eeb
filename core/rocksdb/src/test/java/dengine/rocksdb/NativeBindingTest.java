package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Where RocksDB's Java binding behaves differently from what a Java application expects.
final class NativeBindingTest {

  @TempDir Path directory;

  @Test
  void theExtractedLibraryIsDeletedOnceItIsLoaded() throws IOException {
    Path maps = Path.of("/proc/self/maps");
    assumeTrue(Files.exists(maps), "needs Linux");

    RocksStore.open(RocksOptions.of(directory)).close();

    // Another test may have used the binding directly before.
    List<String> extracted =
        Files.readAllLines(maps).stream()
            .filter(line -> line.contains("dengine-rocksdb-library-"))
            .toList();
    assumeTrue(!extracted.isEmpty(), "the library was loaded before");
    assertThat(extracted).allMatch(line -> line.endsWith("(deleted)"));
  }

  @Test
  void librariesThatKilledProcessesLeftBehindAreDeleted() throws IOException {
    Path old = Files.createDirectory(directory.resolve("dengine-rocksdb-library-1"));
    Path recent = Files.createDirectory(directory.resolve("dengine-rocksdb-library-2"));
    Files.createFile(old.resolve("librocksdbjni-linux64.so"));
    Files.setLastModifiedTime(old, FileTime.fromMillis(0));

    NativeLibrary.deleteLeftovers(directory, Instant.ofEpochSecond(1000));

    assertThat(old).doesNotExist();
    assertThat(recent).exists();
  }

  @Test
  void aPathThatRocksDbWouldEncodeDifferentlyIsRejected() {
    String emoji = "/data/" + Character.toString(0x1f600);

    assertThat(NativePath.of("/data/ä", "UTF-8", directory)).isEqualTo("/data/ä");
    assertThat(NativePath.of("/data/a", "ISO-8859-1", directory)).isEqualTo("/data/a");
    assertThatThrownBy(() -> NativePath.of(emoji, "UTF-8", directory))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("symbolic link");
    assertThatThrownBy(() -> NativePath.of("/data/ä", "ISO-8859-1", directory))
        .hasMessageContaining("ISO-8859-1");
  }
}

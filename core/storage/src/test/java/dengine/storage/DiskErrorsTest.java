package dengine.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.StorageException;
import dengine.storage.file.DiskErrors;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DiskErrorsTest {

  @TempDir Path directory;

  @Test
  void aFullDiskIsRecognisedWhateverTheLanguageOfTheSystem() {
    Path file = directory.resolve("log");

    assertThat(DiskErrors.of("write", file, 10, new IOException("No space left on device")))
        .isInstanceOf(StorageException.DiskFull.class);
    // The text of another language, and more bytes than any disk has space for.
    IOException german = new IOException("Auf dem Gerät ist kein Speicherplatz mehr verfügbar");
    assertThat(DiskErrors.of("write", file, Long.MAX_VALUE, german))
        .isInstanceOf(StorageException.DiskFull.class);
    assertThat(DiskErrors.of("write", file, 10, german))
        .isInstanceOf(StorageException.IoFailure.class);
    assertThat(DiskErrors.of("write", file, 10, new AccessDeniedException("log")))
        .isInstanceOf(StorageException.NotWritable.class);
  }
}

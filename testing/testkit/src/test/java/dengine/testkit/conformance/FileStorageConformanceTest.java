package dengine.testkit.conformance;

import org.junit.jupiter.api.Tag;

/// Our files, on the disk of this machine.
@Tag("slow")
final class FileStorageConformanceTest extends QuietConformanceTest {

  @Override
  protected Conformance conformance() {
    return StorageEngineConformance.of(FileSubject.real());
  }
}

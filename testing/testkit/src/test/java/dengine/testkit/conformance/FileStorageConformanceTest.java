package dengine.testkit.conformance;

import org.junit.jupiter.api.Tag;

/// Runs the conformance suite on the file storage engine, on a real disk.
@Tag("slow")
final class FileStorageConformanceTest extends QuietConformanceTest {

  @Override
  protected Conformance conformance() {
    return StorageEngineConformance.of(FileSubject.real());
  }
}

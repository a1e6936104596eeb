package dengine.testkit.conformance;

import org.junit.jupiter.api.Tag;

/// Our files, on a disk to which everything can be done.
@Tag("slow")
final class SimulatedStorageConformanceTest extends QuietConformanceTest {

  @Override
  protected Conformance conformance() {
    return StorageEngineConformance.of(new FileSubject());
  }
}

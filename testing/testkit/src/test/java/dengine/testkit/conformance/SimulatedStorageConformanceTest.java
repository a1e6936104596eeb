package dengine.testkit.conformance;

import org.junit.jupiter.api.Tag;

/// Runs the conformance suite on the file storage engine, on a simulated disk with every fault.
@Tag("slow")
final class SimulatedStorageConformanceTest extends QuietConformanceTest {

  @Override
  protected Conformance conformance() {
    return StorageEngineConformance.of(new FileSubject());
  }
}

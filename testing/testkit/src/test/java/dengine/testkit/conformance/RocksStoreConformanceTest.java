package dengine.testkit.conformance;

import org.junit.jupiter.api.Tag;

/// Runs the conformance suite on the key-value store on RocksDB.
@Tag("slow")
final class RocksStoreConformanceTest extends QuietConformanceTest {

  @Override
  protected Conformance conformance() {
    return StateMachineConformance.of(KvSubject.onRocks());
  }
}

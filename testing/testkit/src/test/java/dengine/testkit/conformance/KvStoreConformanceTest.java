package dengine.testkit.conformance;

/// Runs the conformance suite on the key-value store in memory.
final class KvStoreConformanceTest extends QuietConformanceTest {

  @Override
  protected Conformance conformance() {
    return StateMachineConformance.of(KvSubject.inMemory());
  }
}

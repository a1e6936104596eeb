package dengine.examples.storage;

import dengine.storage.CustomStorage;
import dengine.testkit.conformance.Conformance;
import dengine.testkit.conformance.ConformanceTest;
import dengine.testkit.conformance.StorageEngineConformance;
import dengine.testkit.conformance.StorageSubject;

/// Runs the storage engine conformance suite against the journal.
final class JournalStorageConformanceTest extends ConformanceTest {

  @Override
  protected Conformance conformance() {
    return StorageEngineConformance.of(
        StorageSubject.onDisk(
            (directory, identity) ->
                CustomStorage.of(new JournalStorage(directory.resolve("journal")))
                    .open(directory.resolve("node"), identity)));
  }
}

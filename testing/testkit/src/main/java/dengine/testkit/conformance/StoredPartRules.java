package dengine.testkit.conformance;

import static dengine.testkit.conformance.SnapshotFileRules.bytes;
import static dengine.testkit.conformance.SnapshotFileRules.open;
import static dengine.testkit.conformance.SnapshotFileRules.point;
import static dengine.testkit.conformance.StorageScenario.NODE;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageEngine;
import dengine.testkit.conformance.Conformance.Check;
import dengine.testkit.conformance.StorageSubject.Place;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;

/// Conformance rules for snapshot stores that support parts.
final class StoredPartRules {

  private static final byte[] SHARED = bytes(70_000);
  private static final byte[] OLD = bytes(3_000);
  private static final byte[] NEW = bytes(5_000);
  private static final int CHUNK_BYTES = 1_000;
  private static final int POWER_CUTS = 20;

  /// The body of a check, which gets an empty store.
  private interface Rule {
    void check(Place place, StorageEngine engine) throws Exception;
  }

  private final StorageSubject subject;

  StoredPartRules(StorageSubject subject) {
    this.subject = subject;
  }

  List<Check> checks() {
    return List.of(
        new Check("partsSurviveARestart", this::partsSurviveARestart),
        check("anExistingPartIsNotWrittenAgain", this::anExistingPartIsNotWrittenAgain),
        check("aSharedPartOutlivesAnOlderSnapshot", this::aSharedPartOutlivesAnOlderSnapshot),
        check("aPartIsNotIdentifiedByItsNameAlone", this::aPartIsNotIdentifiedByItsNameAlone),
        check("aPartMustMatchItsChecksum", this::aPartMustMatchItsChecksum),
        check("anAbortedSnapshotLeavesOthersIntact", this::anAbortedSnapshotLeavesOthersIntact),
        check("anOpenSnapshotKeepsItsParts", this::anOpenSnapshotKeepsItsParts),
        check("aTransferOfPartsResumes", this::aTransferOfPartsResumes),
        check("aCorruptPartIsRejectedInATransfer", this::aCorruptPartIsRejectedInATransfer));
  }

  List<Check> afterPowerCut() {
    return List.of(check("finishedPartsSurviveAPowerCut", this::finishedPartsSurviveAPowerCut));
  }

  private Check check(String name, Rule rule) {
    return new Check(name, () -> onEmptyStore(rule));
  }

  private void onEmptyStore(Rule rule) throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories()) {
      Place place = subject.place(directories.directory());
      try (StorageEngine engine = open(place)) {
        rule.check(place, engine);
      }
    }
  }

  private void partsSurviveARestart() throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories()) {
      Place place = subject.place(directories.directory());
      Snapshot snapshot;
      try (StorageEngine engine = open(place)) {
        take(engine, 5, SHARED, new byte[0], OLD);
        snapshot = take(engine, 6, SHARED, new byte[0], NEW);
        engine.snapshots().retain(1);
      }
      try (StorageEngine engine = place.open(NODE)) {
        RuleAssertions.same(List.of(snapshot), engine.snapshots().list(), "the list of snapshots");
        holds(engine, snapshot, SHARED, new byte[0], NEW);
      }
    }
  }

  private void anExistingPartIsNotWrittenAgain(Place place, StorageEngine engine) throws Exception {
    take(engine, 5, SHARED);
    try (SnapshotStore.WritingParts writing = create(engine, 6)) {
      writing.add(part(0, SHARED), out -> RuleAssertions.holds(false, "a part was written again"));
      holds(engine, writing.finish(SnapshotParts.STREAM), SHARED);
    }
  }

  private void aSharedPartOutlivesAnOlderSnapshot(Place place, StorageEngine engine)
      throws Exception {
    take(engine, 5, SHARED, OLD);
    Snapshot newer = take(engine, 6, SHARED, NEW);
    engine.snapshots().retain(1);
    holds(engine, newer, SHARED, NEW);
  }

  private void aPartIsNotIdentifiedByItsNameAlone(Place place, StorageEngine engine)
      throws Exception {
    byte[] changed = OLD.clone();
    changed[0]++;
    Snapshot older = take(engine, 5, OLD);
    holds(engine, take(engine, 6, changed), changed);
    holds(engine, older, OLD);
  }

  private void aPartMustMatchItsChecksum(Place place, StorageEngine engine) throws Exception {
    try (SnapshotStore.WritingParts writing = create(engine, 5)) {
      RuleAssertions.rejected(
          "a part with the wrong content",
          () -> writing.add(part(0, OLD), out -> out.write(new byte[OLD.length])));
    }
    holds(engine, take(engine, 5, OLD), OLD);
  }

  private void anAbortedSnapshotLeavesOthersIntact(Place place, StorageEngine engine)
      throws Exception {
    Snapshot finished = take(engine, 5, SHARED);
    try (SnapshotStore.WritingParts writing = create(engine, 6)) {
      add(writing, SHARED, NEW);
    }
    RuleAssertions.same(List.of(finished), engine.snapshots().list(), "the list of snapshots");
    holds(engine, finished, SHARED);
  }

  private void anOpenSnapshotKeepsItsParts(Place place, StorageEngine engine) throws Exception {
    take(engine, 5, SHARED, OLD);
    try (SnapshotStore.Reading reading = engine.snapshots().open(point(5).position())) {
      take(engine, 6, NEW);
      engine.snapshots().retain(1);
      holds(reading, SHARED, OLD);
    }
  }

  /// The receiver has one of the parts, and may skip it.
  private void aTransferOfPartsResumes(Place place, StorageEngine receiver) throws Exception {
    Sent sent = sent(NEW, SHARED, OLD);
    take(receiver, 5, OLD, SHARED);
    long interruptedAt = sent.bytes.length - OLD.length / 2L;
    long received;
    try (SnapshotStore.Receiving receiving = receiver.snapshots().receive(sent.snapshot)) {
      sent.writeUpTo(receiving, interruptedAt);
      received = receiving.received();
    }
    try (SnapshotStore.Receiving receiving = receiver.snapshots().receive(sent.snapshot)) {
      RuleAssertions.holds(receiving.received() >= received, "received bytes were lost");
      sent.writeUpTo(receiving, sent.bytes.length);
      RuleAssertions.same(SnapshotParts.STREAM, receiving.format().orElse(null), "the format");
      RuleAssertions.same(sent.snapshot, receiving.finish(), "the received snapshot");
    }
    receiver.snapshots().retain(1);
    holds(receiver, sent.snapshot, NEW, SHARED, OLD);
  }

  private void aCorruptPartIsRejectedInATransfer(Place place, StorageEngine receiver)
      throws Exception {
    Sent sent = sent(OLD, NEW);
    sent.bytes[sent.bytes.length - 1] ^= 1;
    RuleAssertions.rejected("a corrupt part", () -> sent.transferTo(receiver));
    RuleAssertions.same(List.of(), receiver.snapshots().list(), "the list of snapshots");
    sent.bytes[sent.bytes.length - 1] ^= 1;
    sent.transferTo(receiver);
    holds(receiver, sent.snapshot, OLD, NEW);
  }

  private void finishedPartsSurviveAPowerCut(Place place, StorageEngine engine) throws Exception {
    take(engine, 5, SHARED, OLD);
    Snapshot newer = take(engine, 6, SHARED, NEW);
    for (int seed = 0; seed < POWER_CUTS; seed++) {
      if (seed == POWER_CUTS / 2) {
        engine.snapshots().retain(1);
      }
      try (StorageEngine found = place.afterPowerCut(new SplittableRandom(seed)).open(NODE)) {
        holds(found, newer, SHARED, NEW);
      }
    }
  }

  /// A snapshot of another node, and the bytes that it sends.
  private static final class Sent {
    final Snapshot snapshot;
    final byte[] bytes;

    Sent(Snapshot snapshot, byte[] bytes) {
      this.snapshot = snapshot;
      this.bytes = bytes;
    }

    void writeUpTo(SnapshotStore.Receiving receiving, long end) {
      for (long at = receiving.received(); at < end; at = receiving.received()) {
        byte[] chunk = new byte[(int) Math.min(CHUNK_BYTES, end - at)];
        System.arraycopy(bytes, (int) at, chunk, 0, chunk.length);
        receiving.write(at, chunk);
        RuleAssertions.holds(receiving.received() >= at + chunk.length, "a chunk was ignored");
      }
    }

    void transferTo(StorageEngine receiver) {
      try (SnapshotStore.Receiving receiving = receiver.snapshots().receive(snapshot)) {
        writeUpTo(receiving, bytes.length);
        receiving.finish();
      }
    }
  }

  private Sent sent(byte[]... contents) throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        StorageEngine sender = open(subject.place(directories.directory()))) {
      Snapshot snapshot = take(sender, 9, contents);
      try (SnapshotStore.Reading reading = sender.snapshots().open(snapshot.point().position())) {
        return new Sent(snapshot, reading.read(0, (int) snapshot.bytes()));
      }
    }
  }

  private static SnapshotPart part(int number, byte[] content) {
    return PartDirectory.describe("segment-" + number, content);
  }

  private static SnapshotStore.WritingParts create(StorageEngine engine, long index) {
    return engine
        .snapshots()
        .createParts(point(index), UnaryOperator.identity())
        .orElseThrow(
            () -> new AssertionError("createParts returned nothing, but supportsParts() is true"));
  }

  private static void add(SnapshotParts.Writer writing, byte[]... contents) throws IOException {
    for (int i = 0; i < contents.length; i++) {
      byte[] content = contents[i];
      writing.add(part(i, content), out -> out.write(content));
    }
  }

  private static Snapshot take(StorageEngine engine, long index, byte[]... contents)
      throws IOException {
    try (SnapshotStore.WritingParts writing = create(engine, index)) {
      add(writing, contents);
      return writing.finish(SnapshotParts.STREAM);
    }
  }

  private static void holds(StorageEngine engine, Snapshot snapshot, byte[]... contents)
      throws IOException {
    try (SnapshotStore.Reading reading = engine.snapshots().open(snapshot.point().position())) {
      holds(reading, contents);
    }
  }

  private static void holds(SnapshotStore.Reading reading, byte[]... contents) throws IOException {
    SnapshotParts parts =
        reading.parts().orElseThrow(() -> new AssertionError("the snapshot has no parts"));
    RuleAssertions.same(contents.length, parts.list().size(), "the number of parts");
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < contents.length; i++) {
      RuleAssertions.same(part(i, contents[i]), parts.list().get(i), "part " + i);
      try (InputStream in = parts.open(parts.list().get(i))) {
        RuleAssertions.same(contents[i], in.readAllBytes(), "the content of part " + i);
      }
      all.write(contents[i]);
    }
    try (InputStream state = reading.stream()) {
      RuleAssertions.same(all.toByteArray(), state.readAllBytes(), "the snapshot's stream");
    }
  }
}

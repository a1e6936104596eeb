package dengine.testkit.conformance;

import static dengine.testkit.conformance.SnapshotFileRules.bytes;
import static dengine.testkit.conformance.SnapshotFileRules.open;
import static dengine.testkit.conformance.SnapshotFileRules.point;
import static dengine.testkit.conformance.StorageScenario.INCARNATION;
import static dengine.testkit.conformance.StorageScenario.NODE;

import dengine.engine.spi.MetaStore.Identity;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Receiving;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.testkit.conformance.Conformance.Check;
import dengine.testkit.conformance.StorageSubject.Place;
import java.util.List;

/// Conformance rules for snapshot transfers.
final class TransferRules {

  private static final Identity RECEIVER = new Identity(NODE.clusterId(), 2);
  private static final int CHUNK_BYTES = 100_000;
  private static final int STATE = 1_234_567;

  private final StorageSubject subject;

  TransferRules(StorageSubject subject) {
    this.subject = subject;
  }

  List<Check> checks() {
    return List.of(
        new Check("aSnapshotTravels", () -> with(this::aSnapshotTravels)),
        new Check("whatIsReceivedIsNoSnapshotYet", () -> with(this::noSnapshotYet)),
        new Check("anInterruptedTransferGoesOn", () -> with(this::anInterruptedTransferResumes)),
        new Check(
            "anotherTransferBeginsAnew", () -> with(this::aDifferentTransferStartsFromScratch)),
        new Check("aDamagedTransferIsRefused", () -> with(this::aCorruptTransferIsRejected)),
        new Check("aSnapshotWithoutRoomIsRefused", () -> with(this::noFreeSpace)));
  }

  /// One node has a snapshot, another one is to get it.
  private record Nodes(SnapshotStore from, Snapshot snapshot, Place receiver) {

    StorageEngine start() {
      StorageEngine engine = receiver.open(RECEIVER);
      if (engine.meta().identity().isEmpty()) {
        engine.meta().establish(RECEIVER, INCARNATION + 1);
      }
      return engine;
    }

    /// Sends chunks up to an offset.
    void send(Receiving receiving, long upTo) {
      try (SnapshotStore.Reading reading = from.open(snapshot.point().position())) {
        while (receiving.received() < upTo) {
          long offset = receiving.received();
          byte[] chunk = reading.read(offset, (int) Math.min(CHUNK_BYTES, upTo - offset));
          RuleAssertions.holds(
              chunk.length > 0, "no data was read at offset " + offset + " of " + snapshot);
          receiving.write(offset, chunk);
          RuleAssertions.same(
              offset + chunk.length, receiving.received(), "the received byte count");
        }
      }
    }
  }

  private interface Story {
    void run(Nodes nodes) throws Exception;
  }

  private void with(Story story) throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        StorageEngine sender = open(subject.place(temporaryDirectories.directory()))) {
      Snapshot snapshot = StorageScenario.finish(sender.snapshots(), point(50), bytes(STATE));
      story.run(
          new Nodes(sender.snapshots(), snapshot, subject.place(temporaryDirectories.directory())));
    }
  }

  private void aSnapshotTravels(Nodes nodes) throws Exception {
    Snapshot snapshot = nodes.snapshot;
    try (StorageEngine engine = nodes.start()) {
      try (Receiving receiving = engine.snapshots().receive(snapshot)) {
        RuleAssertions.same(0L, receiving.received(), "the initial received byte count");
        nodes.send(receiving, snapshot.bytes());
        Snapshot arrived = receiving.finish();
        RuleAssertions.same(
            snapshot.point(), arrived.point(), "the point of the received snapshot");
        RuleAssertions.same(
            snapshot.bytes(), arrived.bytes(), "the length of the received snapshot");
        RuleAssertions.same(
            snapshot.fingerprint(), arrived.fingerprint(), "the snapshot's fingerprint");
      }
    }
    try (StorageEngine engine = nodes.start()) {
      Snapshot found = engine.snapshots().latest().orElseThrow();
      RuleAssertions.same(snapshot.point(), found.point(), "the point of the stored snapshot");
      RuleAssertions.same(
          bytes(STATE),
          SnapshotFileRules.state(engine.snapshots(), found),
          "the snapshot's content");
      try (SnapshotStore.Reading here = engine.snapshots().open(found.point().position());
          SnapshotStore.Reading there = nodes.from.open(snapshot.point().position())) {
        int length = (int) snapshot.bytes();
        RuleAssertions.same(there.read(0, length), here.read(0, length), "the received file");
      }
    }
  }

  private void noSnapshotYet(Nodes nodes) {
    try (StorageEngine engine = nodes.start();
        Receiving receiving = engine.snapshots().receive(nodes.snapshot)) {
      nodes.send(receiving, nodes.snapshot.bytes());
      RuleAssertions.same(
          List.of(), engine.snapshots().list(), "the snapshot list during a transfer");
    }
    try (StorageEngine engine = nodes.start()) {
      RuleAssertions.same(
          List.of(), engine.snapshots().list(), "the snapshot list after an unfinished transfer");
    }
  }

  /// The last block (as the engine splits the file) may be resent, but not most of the data.
  private void anInterruptedTransferResumes(Nodes nodes) throws Exception {
    long half = nodes.snapshot.bytes() / 2;
    try (StorageEngine engine = nodes.start();
        Receiving receiving = engine.snapshots().receive(nodes.snapshot)) {
      nodes.send(receiving, half);
    }
    try (StorageEngine engine = nodes.start()) {
      try (Receiving receiving = engine.snapshots().receive(nodes.snapshot)) {
        mostIsThere(half, receiving.received());
        nodes.send(receiving, half + half / 2);
      }
      try (Receiving receiving = engine.snapshots().receive(nodes.snapshot)) {
        mostIsThere(half + half / 2, receiving.received());
        nodes.send(receiving, nodes.snapshot.bytes());
        Snapshot arrived = receiving.finish();
        RuleAssertions.same(
            bytes(STATE),
            SnapshotFileRules.state(engine.snapshots(), arrived),
            "the snapshot's content");
      }
    }
  }

  private static void mostIsThere(long sent, long received) {
    RuleAssertions.holds(
        received <= sent && received > sent / 2,
        "a transfer interrupted after " + sent + " bytes resumes at offset " + received);
  }

  private void aDifferentTransferStartsFromScratch(Nodes nodes) {
    Snapshot one = nodes.snapshot;
    Snapshot other =
        new Snapshot(one.point(), one.bytes(), one.fingerprint() + 1, one.createdMillis());
    try (StorageEngine engine = nodes.start()) {
      try (Receiving receiving = engine.snapshots().receive(one)) {
        nodes.send(receiving, CHUNK_BYTES);
      }
      try (Receiving receiving = engine.snapshots().receive(other)) {
        RuleAssertions.same(0L, receiving.received(), "the resume offset for a different snapshot");
      }
      try (Receiving receiving = engine.snapshots().receive(one)) {
        RuleAssertions.same(0L, receiving.received(), "the resume offset of a replaced transfer");
      }
    }
  }

  private void aCorruptTransferIsRejected(Nodes nodes) throws Exception {
    long length = nodes.snapshot.bytes();
    for (long place : new long[] {0, 7, 40, length / 2, length - 9, length - 1}) {
      try (StorageEngine engine = nodes.start()) {
        try (Receiving receiving = engine.snapshots().receive(nodes.snapshot);
            SnapshotStore.Reading reading = nodes.from.open(nodes.snapshot.point().position())) {
          RuleAssertions.same(0L, receiving.received(), "the resume offset of a rejected transfer");
          byte[] all = reading.read(0, (int) length);
          all[(int) place] ^= 4;
          StorageException e =
              RuleAssertions.rejected(
                  "a file with a corrupt byte at offset " + place,
                  () -> {
                    receiving.write(0, all);
                    receiving.finish();
                  });
          RuleAssertions.holds(
              e instanceof StorageException.Corrupt, "expected StorageException.Corrupt, got " + e);
        }
        RuleAssertions.same(
            List.of(), engine.snapshots().list(), "the snapshot list after a rejected transfer");
      }
    }
  }

  private void noFreeSpace(Nodes nodes) {
    Snapshot one = nodes.snapshot;
    Snapshot huge = new Snapshot(one.point(), 1L << 60, one.fingerprint(), one.createdMillis());
    try (StorageEngine engine = nodes.start()) {
      try (Receiving receiving = engine.snapshots().receive(huge)) {
        throw new AssertionError(
            "a snapshot of 2^60 bytes was accepted, at offset " + receiving.received());
      } catch (StorageException.DiskFull e) {
        // As it should be, and what fits is taken.
      }
      try (Receiving receiving = engine.snapshots().receive(one)) {
        nodes.send(receiving, one.bytes());
        receiving.finish();
      }
    }
  }
}

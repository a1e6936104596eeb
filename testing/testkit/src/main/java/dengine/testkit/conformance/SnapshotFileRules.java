package dengine.testkit.conformance;

import static dengine.testkit.conformance.StorageScenario.INCARNATION;
import static dengine.testkit.conformance.StorageScenario.NODE;

import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageEngine;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.testkit.conformance.Conformance.Check;
import dengine.testkit.conformance.StorageSubject.Place;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/// Conformance rules for storing locally taken snapshots.
final class SnapshotFileRules {

  private final StorageSubject subject;

  SnapshotFileRules(StorageSubject subject) {
    this.subject = subject;
  }

  List<Check> checks() {
    return List.of(
        new Check("aFinishedSnapshotIsFoundAgain", this::aFinishedSnapshotIsFoundAgain),
        new Check("anUnfinishedSnapshotIsNone", this::anUnfinishedSnapshotIsNone),
        new Check("snapshotsAreListedOldestFirst", this::snapshotsAreListedOldestFirst),
        new Check("theNewestSnapshotsAreRetained", this::theNewestSnapshotsAreRetained),
        new Check("aSnapshotInUseStaysReadable", this::aSnapshotInUseStaysReadable),
        new Check("aSnapshotThatIsNotThereIsRefused", this::aSnapshotThatIsNotThere));
  }

  private void aFinishedSnapshotIsFoundAgain() throws Exception {
    Membership members =
        Membership.of(1, 2).withDetails(Map.of(1, new Membership.Member("a:1", 5, false, 0)));
    SnapshotPoint point = new SnapshotPoint(new Position(70, 4), 123, members, 9);
    for (int length : new int[] {0, 1, 70_000, 3_000_000}) {
      byte[] state = bytes(length);
      try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
        Place place = subject.place(temporaryDirectories.directory());
        Snapshot snapshot;
        try (StorageEngine engine = open(place)) {
          snapshot = StorageScenario.finish(engine.snapshots(), point, state);
          RuleAssertions.same(point, snapshot.point(), "the snapshot point");
          RuleAssertions.same(state, state(engine.snapshots(), snapshot), "the snapshot's content");
        }
        try (StorageEngine engine = place.open(NODE)) {
          RuleAssertions.same(
              List.of(snapshot), engine.snapshots().list(), "the list of snapshots");
          RuleAssertions.same(
              Optional.of(snapshot), engine.snapshots().latest(), "the latest snapshot");
          RuleAssertions.same(state, state(engine.snapshots(), snapshot), "the snapshot's content");
        }
      }
    }
  }

  private void anUnfinishedSnapshotIsNone() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Place place = subject.place(temporaryDirectories.directory());
      try (StorageEngine engine = open(place)) {
        try (SnapshotStore.Writing writing = engine.snapshots().create(point(5))) {
          writing.stream().write(bytes(1000));
          RuleAssertions.same(
              List.of(), engine.snapshots().list(), "the snapshot list during a write");
        }
        RuleAssertions.same(
            List.of(), engine.snapshots().list(), "the snapshot list after an aborted write");
        // At the same position as one that was given up.
        StorageScenario.finish(engine.snapshots(), point(5), bytes(10));
      }
      try (StorageEngine engine = place.open(NODE)) {
        RuleAssertions.same(1, engine.snapshots().list().size(), "the number of snapshots");
      }
    }
  }

  private void snapshotsAreListedOldestFirst() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Place place = subject.place(temporaryDirectories.directory());
      List<SnapshotPoint> points = List.of(point(9), point(10), point(100), point(1 << 20));
      try (StorageEngine engine = open(place)) {
        for (SnapshotPoint point : points) {
          StorageScenario.finish(engine.snapshots(), point, bytes(10));
        }
        RuleAssertions.same(points, points(engine.snapshots()), "the order of the snapshots");
      }
      try (StorageEngine engine = place.open(NODE)) {
        RuleAssertions.same(points, points(engine.snapshots()), "the order of the snapshots");
      }
    }
  }

  private void theNewestSnapshotsAreRetained() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Place place = subject.place(temporaryDirectories.directory());
      try (StorageEngine engine = open(place)) {
        for (int index = 1; index <= 5; index++) {
          StorageScenario.finish(engine.snapshots(), point(index), bytes(10 * index));
        }
        engine.snapshots().retain(9);
        RuleAssertions.same(
            5, engine.snapshots().list().size(), "the number of snapshots after retaining up to 9");
        engine.snapshots().retain(2);
        RuleAssertions.same(
            List.of(point(4), point(5)),
            points(engine.snapshots()),
            "the list of retained snapshots");
      }
      try (StorageEngine engine = place.open(NODE)) {
        RuleAssertions.same(
            List.of(point(4), point(5)),
            points(engine.snapshots()),
            "the list of retained snapshots");
      }
    }
  }

  private void aSnapshotInUseStaysReadable() throws Exception {
    byte[] state = bytes(300_000);
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        StorageEngine engine = open(subject.place(temporaryDirectories.directory()))) {
      StorageScenario.finish(engine.snapshots(), point(5), state);
      try (SnapshotStore.Reading reading = engine.snapshots().open(point(5).position());
          InputStream stream = reading.stream()) {
        byte[] first = stream.readNBytes(10);
        StorageScenario.finish(engine.snapshots(), point(6), bytes(10));
        engine.snapshots().retain(1);
        byte[] rest = stream.readAllBytes();
        RuleAssertions.same(state.length, first.length + rest.length, "the number of bytes read");
        RuleAssertions.same(state[state.length - 1], rest[rest.length - 1], "the last byte read");
      }
    }
  }

  private void aSnapshotThatIsNotThere() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        StorageEngine engine = open(subject.place(temporaryDirectories.directory()))) {
      StorageScenario.finish(engine.snapshots(), point(5), bytes(10));
      Position other = new Position(6, 1);
      RuleAssertions.rejected(
          "opening a missing snapshot", () -> engine.snapshots().open(other).close());
    }
  }

  static StorageEngine open(Place place) {
    StorageEngine engine = place.open(NODE);
    engine.meta().establish(NODE, INCARNATION);
    return engine;
  }

  static SnapshotPoint point(long index) {
    return new SnapshotPoint(new Position(index, 1), 100 + index, Membership.of(1), 0);
  }

  static byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(length).nextBytes(bytes);
    return bytes;
  }

  static byte[] state(SnapshotStore store, Snapshot snapshot) throws IOException {
    try (SnapshotStore.Reading reading = store.open(snapshot.point().position());
        InputStream stream = reading.stream()) {
      RuleAssertions.same(snapshot, reading.snapshot(), "the snapshot that was opened");
      return stream.readAllBytes();
    }
  }

  private static List<SnapshotPoint> points(SnapshotStore store) {
    return store.list().stream().map(Snapshot::point).toList();
  }
}

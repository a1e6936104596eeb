package dengine.testkit.conformance;

import dengine.engine.spi.OutdatedViewException;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.StateMachine;
import dengine.testkit.conformance.Conformance.Check;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Conformance rules for state machines whose snapshots consist of parts.
final class MachinePartRules<M extends StateMachine> {

  private static final int LENGTH = 300;
  private static final int STEP = 100;
  private static final int MAX_VIEWS = 10;
  private static final int SCRUB_BYTES = 4096;

  private final StateMachineSubject<M> subject;
  private final CommandLog<M> log;

  MachinePartRules(StateMachineSubject<M> subject) {
    this.subject = subject;
    this.log = new CommandLog<>(subject, 47, LENGTH);
  }

  List<Check> checks() {
    return List.of(
        new Check("partsRestoreTheWholeState", this::partsRestoreTheWholeState),
        new Check("laterBatchesDoNotChangeTheParts", this::laterBatchesDoNotChangeTheParts),
        new Check("noStalePartIsReusedAfterARestore", this::noStalePartIsReusedAfterARestore),
        new Check("theFilesOfPartsNeverChange", this::theFilesOfPartsNeverChange),
        new Check("aFailedPartFailsTheSnapshot", this::aFailedPartFailsTheSnapshot),
        new Check("aPortableSnapshotIsStillAvailable", this::aPortableSnapshotIsStillAvailable),
        new Check("aScrubAcceptsAnIntactState", this::aScrubAcceptsAnIntactState));
  }

  private void partsRestoreTheWholeState() throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M machine = open(directories)) {
      PartDirectory parts = new PartDirectory(directories.directory());
      for (int index = STEP; index <= LENGTH; index += STEP) {
        log.applyEach(machine, index - STEP, index);
        holds(directories, take(machine, parts), index, subject.digest(machine));
      }
    }
  }

  private void laterBatchesDoNotChangeTheParts() throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M machine = open(directories)) {
      PartDirectory parts = new PartDirectory(directories.directory());
      log.applyEach(machine, 0, STEP);
      Object then = subject.digest(machine);
      StateMachine.View view = TakenSnapshots.view(machine);
      log.applyEach(machine, STEP, LENGTH);
      try {
        holds(directories, parts.write(view), STEP, then);
      } catch (OutdatedViewException permitted) {
        holds(directories, take(machine, parts), LENGTH, subject.digest(machine));
      }
    }
  }

  /// The machine has had another history, so equal names do not mean equal contents.
  private void noStalePartIsReusedAfterARestore() throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M leader = open(directories);
        M machine = open(directories)) {
      PartDirectory own = new PartDirectory(directories.directory());
      new CommandLog<>(subject, 48, STEP).applyEach(machine, 0, STEP);
      take(machine, own);
      log.applyEach(leader, 0, 2 * STEP);
      restore(machine, take(leader, new PartDirectory(directories.directory())), 2 * STEP);
      log.applyEach(leader, 2 * STEP, 2 * STEP + 1);
      log.applyEach(machine, 2 * STEP, 2 * STEP + 1);
      holds(directories, take(machine, own), 2 * STEP + 1, subject.digest(leader));
    }
  }

  private void theFilesOfPartsNeverChange() throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories()) {
      PartDirectory parts = new PartDirectory(directories.directory());
      try (M machine = open(directories);
          M follower = open(directories)) {
        log.applyEach(machine, 0, STEP);
        restore(follower, take(machine, parts), STEP);
        log.applyEach(machine, STEP, LENGTH);
        log.applyEach(follower, STEP, LENGTH);
        take(machine, parts);
        take(follower, new PartDirectory(directories.directory()));
      }
      parts.verify();
    }
  }

  private void aFailedPartFailsTheSnapshot() throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M machine = open(directories)) {
      log.applyEach(machine, 0, STEP);
      try (StateMachine.View view = TakenSnapshots.view(machine)) {
        RuleAssertions.failsToRead(
            "writing parts to a full disk", () -> view.writeParts(new FullDisk()));
      }
      PartDirectory parts = new PartDirectory(directories.directory());
      holds(directories, take(machine, parts), STEP, subject.digest(machine));
    }
  }

  /// A peer with another store, and a backup, need [StateMachine.View#writeTo].
  private void aPortableSnapshotIsStillAvailable() throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M machine = open(directories);
        M other = open(directories)) {
      log.applyEach(machine, 0, STEP);
      take(machine, new PartDirectory(directories.directory()));
      log.restore(other, new ByteArrayInputStream(TakenSnapshots.take(machine)), STEP);
      RuleAssertions.same(subject.digest(machine), subject.digest(other), "the restored state");
    }
  }

  private void aScrubAcceptsAnIntactState() throws IOException {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M machine = open(directories)) {
      log.applyEach(machine, 0, STEP);
      take(machine, new PartDirectory(directories.directory()));
      Optional<StateMachine.Scrub> started = machine.scrub();
      if (started.isPresent()) {
        try (StateMachine.Scrub scrub = started.get()) {
          for (int index = STEP; scrub.advance(SCRUB_BYTES); index++) {
            log.applyAtOnce(machine, index, Math.min(index + 1, LENGTH));
          }
        } catch (IOException e) {
          throw new AssertionError("the scrub of an intact state failed: " + e, e);
        }
      }
    }
  }

  private M open(TemporaryDirectories directories) throws IOException {
    M machine = subject.open(directories.directory());
    machine.setVersion(machine.newestVersion());
    return machine;
  }

  private PartDirectory.Stored take(M machine, PartDirectory parts) throws IOException {
    RuleAssertions.holds(
        machine.writesParts(), "the machine writes no parts, although the subject says so");
    for (int views = 1; ; views++) {
      try {
        return parts.write(TakenSnapshots.view(machine));
      } catch (OutdatedViewException outdated) {
        RuleAssertions.holds(views < MAX_VIEWS, "every view of an idle machine is outdated");
      }
    }
  }

  private void restore(M machine, PartDirectory.Stored parts, long index) throws IOException {
    if (machine.canRestore(parts.format())) {
      machine.restoreParts(parts, index, log.termOf(index), CommandLog.timeOf(index));
    } else {
      RuleAssertions.same(
          SnapshotParts.STREAM, parts.format(), "the format of parts that it cannot restore");
      log.restore(machine, parts.concatenated(), index);
    }
  }

  private void holds(
      TemporaryDirectories directories, PartDirectory.Stored parts, long index, Object digest)
      throws IOException {
    try (M other = open(directories)) {
      restore(other, parts, index);
      RuleAssertions.same(digest, subject.digest(other), "the state in the parts at " + index);
    }
  }

  private static final class FullDisk implements SnapshotParts.Writer {
    @Override
    public int preferredBytes() {
      return 1 << 20;
    }

    @Override
    public void write(String name, SnapshotParts.Content content) throws IOException {
      throw new IOException("no space left");
    }

    @Override
    public void add(SnapshotPart part, SnapshotParts.Content content) throws IOException {
      throw new IOException("no space left");
    }

    @Override
    public void link(SnapshotPart part, Path file) throws IOException {
      throw new IOException("no space left");
    }
  }
}

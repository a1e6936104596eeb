package dengine.testkit.conformance;

import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StateMachine;
import dengine.testkit.conformance.Conformance.Check;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// Conformance rules for reopening a state machine. Its state must be exactly the state after the
/// entry at `appliedIndex`. An in-memory machine starts at 0.
final class ReopenRules<M extends StateMachine> {

  private static final int LENGTH = 200;
  private static final MetaStore.Identity NODE = new MetaStore.Identity(1, 1);
  private static final int[] ENDS = {0, 1, 40, 137, 200};

  private final StateMachineSubject<M> subject;
  private final CommandLog<M> commandLog;

  ReopenRules(StateMachineSubject<M> subject) {
    this.subject = subject;
    this.commandLog = new CommandLog<>(subject, 11, LENGTH);
  }

  List<Check> checks() {
    return List.of(
        new Check("aMachineThatWasClosedGoesOnWhereItSays", this::afterClose),
        new Check("aMachineThatWasKilledGoesOnWhereItSays", this::afterKill),
        new Check("aMachineSaysOfWhichEntryItsStateIs", this::saysTermAndTime),
        new Check("aMachineTellsItsOwnStateFromAnothers", this::tellsItsOwn),
        new Check("aMachineThatDiscardedItsStateIsNew", this::isNewAfterDiscard));
  }

  List<Check> ofSnapshots() {
    return List.of(
        new Check("aMachineThatWasKilledAfterARestoreGoesOnWhereItSays", this::afterRestore));
  }

  private void afterClose() throws Exception {
    for (int end : ENDS) {
      try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
        Path directory = temporaryDirectories.directory();
        try (M machine = subject.open(directory)) {
          commandLog.apply(machine, 0, end, new SplittableRandom(end));
        }
        resumes(temporaryDirectories, directory, end, new byte[0], 0);
      }
    }
  }

  private void afterKill() throws Exception {
    for (int end : ENDS) {
      try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
        Path directory = temporaryDirectories.directory();
        try (M machine = subject.open(directory)) {
          commandLog.apply(machine, 0, end, new SplittableRandom(end));
          resumes(
              temporaryDirectories, temporaryDirectories.copyOf(directory), end, new byte[0], 0);
        }
      }
    }
  }

  private void afterRestore() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(source, 0, 120);
      byte[] snapshot = TakenSnapshots.take(source);
      Path directory = temporaryDirectories.directory();
      try (M machine = subject.open(directory)) {
        commandLog.applyEach(machine, 0, 60);
        commandLog.restore(machine, new ByteArrayInputStream(snapshot), 120);
        resumes(temporaryDirectories, temporaryDirectories.copyOf(directory), 120, snapshot, 120);
        commandLog.applyEach(machine, 120, 150);
        resumes(temporaryDirectories, temporaryDirectories.copyOf(directory), 150, snapshot, 120);
      }
    }
  }

  /// The machine must report the term and time of its last applied entry, or 0. A wrong value makes
  /// the engine rebuild a state that was correct.
  private void saysTermAndTime() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Path directory = temporaryDirectories.directory();
      try (M machine = subject.open(directory)) {
        commandLog.apply(machine, 0, 137, new SplittableRandom(7));
      }
      try (M machine = subject.open(directory)) {
        long applied = machine.appliedIndex();
        saysOrKeepsNone(
            machine.appliedTerm(), applied == 0 ? 0 : commandLog.termOf(applied), "appliedTerm");
        saysOrKeepsNone(
            machine.appliedTime(), applied == 0 ? 0 : CommandLog.timeOf(applied), "appliedTime");
      }
    }
  }

  private static void saysOrKeepsNone(long said, long expected, String what) {
    RuleAssertions.holds(
        said == 0 || said == expected,
        what + " is " + said + ", but the entry at appliedIndex has " + expected);
  }

  /// A machine that rejected its own state would be rebuilt at every start.
  private void tellsItsOwn() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Path directory = temporaryDirectories.directory();
      try (M machine = subject.open(directory)) {
        RuleAssertions.holds(
            machine.belongsTo(NODE, 1), "belongsTo returned false for a new machine");
        commandLog.apply(machine, 0, 137, new SplittableRandom(8));
      }
      try (M machine = subject.open(directory)) {
        RuleAssertions.holds(
            machine.belongsTo(NODE, 1), "belongsTo returned false for the machine's own state");
      }
    }
  }

  private void isNewAfterDiscard() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Path directory = temporaryDirectories.directory();
      try (M machine = subject.open(directory)) {
        commandLog.apply(machine, 0, 137, new SplittableRandom(9));
      }
      try (M machine = subject.open(directory)) {
        if (!machine.discard()) {
          return;
        }
        resumes(temporaryDirectories, temporaryDirectories.copyOf(directory), 0, new byte[0], 0);
        commandLog.apply(machine, 0, 40, new SplittableRandom(10));
        resumes(temporaryDirectories, temporaryDirectories.copyOf(directory), 40, new byte[0], 0);
      }
    }
  }

  /// As the engine begins: the newest snapshot if the machine is behind it, then the log.
  private void resumes(
      TemporaryDirectories temporaryDirectories,
      Path directory,
      long applied,
      byte[] snapshot,
      long taken)
      throws Exception {
    try (M machine = subject.open(directory);
        M reference = subject.open(temporaryDirectories.directory())) {
      long survived = machine.appliedIndex();
      RuleAssertions.holds(
          survived >= 0 && survived <= applied,
          "appliedIndex is " + survived + " after entries up to " + applied + " were applied");
      if (survived < taken) {
        commandLog.restore(machine, new ByteArrayInputStream(snapshot), taken);
        survived = taken;
      }
      commandLog.applyEach(reference, 0, survived);
      RuleAssertions.same(
          subject.digest(reference),
          subject.digest(machine),
          "the recovered state at appliedIndex " + survived);
      Map<Long, Object> results = commandLog.applyEach(machine, survived, LENGTH);
      CommandLog.sameResults(commandLog.applyEach(reference, survived, LENGTH), results);
      RuleAssertions.same(subject.digest(reference), subject.digest(machine), "the final state");
    }
  }
}

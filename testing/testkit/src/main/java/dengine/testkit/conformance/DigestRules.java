package dengine.testkit.conformance;

import dengine.engine.spi.StateMachine;
import dengine.testkit.conformance.Conformance.Check;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/// Rules for [StateMachine#digest]. A machine without a digest passes all of them.
final class DigestRules<M extends StateMachine> {

  private static final int LENGTH = 120;
  private static final int TAKEN = 80;

  private final StateMachineSubject<M> subject;
  private final CommandLog<M> commandLog;

  DigestRules(StateMachineSubject<M> subject) {
    this.subject = subject;
    this.commandLog = new CommandLog<>(subject, 51, LENGTH);
  }

  List<Check> checks() {
    return List.of(
        new Check("theDigestDoesNotDependOnBatches", this::ignoresBatches),
        new Check("theDigestChangesWithTheState", this::changesWithTheState),
        new Check("theDigestSurvivesARestart", this::survivesARestart));
  }

  List<Check> ofSnapshots() {
    return List.of(new Check("theDigestSurvivesARestore", this::survivesARestore));
  }

  private void ignoresBatches() throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M single = subject.open(directories.directory());
        M batched = subject.open(directories.directory())) {
      for (int index = 0; index < LENGTH; index += 10) {
        commandLog.applyEach(single, index, index + 10);
        commandLog.applyAtOnce(batched, index, index + 10);
        RuleAssertions.same(single.digest(), batched.digest(), "the digest after larger batches");
      }
    }
  }

  /// Only requires some change, because the state that a reader sees may include more than the
  /// digest does, such as the applied index.
  private void changesWithTheState() throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M machine = subject.open(directories.directory())) {
      commandLog.applyEach(machine, 0, 1);
      OptionalLong digest = machine.digest();
      Object state = subject.digest(machine);
      commandLog.applyEach(machine, 1, LENGTH);
      RuleAssertions.holds(
          digest.isPresent() == machine.digest().isPresent(),
          "the machine has a digest in some states but not in others");
      RuleAssertions.holds(
          digest.isEmpty()
              || !digest.equals(machine.digest())
              || Objects.deepEquals(state, subject.digest(machine)),
          "the state has changed, but its digest has not");
    }
  }

  private void survivesARestart() throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories()) {
      Path directory = directories.directory();
      OptionalLong before;
      try (M machine = subject.open(directory)) {
        commandLog.apply(machine, 0, LENGTH, new SplittableRandom(1));
        before = machine.digest();
      }
      try (M machine = subject.open(directory)) {
        commandLog.applyEach(machine, machine.appliedIndex(), LENGTH);
        RuleAssertions.same(before, machine.digest(), "the digest after a restart");
      }
    }
  }

  private void survivesARestore() throws Exception {
    try (TemporaryDirectories directories = new TemporaryDirectories();
        M source = subject.open(directories.directory());
        M copy = subject.open(directories.directory())) {
      commandLog.applyEach(source, 0, TAKEN);
      commandLog.applyEach(copy, 0, TAKEN / 2);
      commandLog.restore(copy, new ByteArrayInputStream(TakenSnapshots.take(source)), TAKEN);
      RuleAssertions.same(source.digest(), copy.digest(), "the digest after a restore");
      commandLog.applyEach(source, TAKEN, LENGTH);
      commandLog.applyEach(copy, TAKEN, LENGTH);
      RuleAssertions.same(source.digest(), copy.digest(), "the digest after further commands");
    }
  }
}

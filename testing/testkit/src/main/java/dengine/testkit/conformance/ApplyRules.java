package dengine.testkit.conformance;

import dengine.engine.spi.StateMachine;
import dengine.testkit.conformance.Conformance.Check;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Conformance rules for `apply`.
final class ApplyRules<M extends StateMachine> {

  private static final int LENGTH = 400;
  private static final int SEEDS = 5;

  private final StateMachineSubject<M> subject;

  ApplyRules(StateMachineSubject<M> subject) {
    this.subject = subject;
  }

  List<Check> checks() {
    return List.of(
        new Check("digestsTellStatesApart", this::digestsTellStatesApart),
        new Check("sameCommandsHaveSameResults", this::sameCommandsHaveSameResults),
        new Check("sameCommandsComeToTheSameState", this::sameCommandsComeToTheSameState),
        new Check("everyThreadSeesABatchWhenApplyReturns", this::everyThreadSeesABatch),
        new Check("entriesThatAreNoCommandsAreBorne", this::entriesThatAreNoCommandsAreBorne));
  }

  /// Of the subject rather than of the machine: with commands that do nothing, or a digest that
  /// says nothing, no other check could fail.
  private void digestsTellStatesApart() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      CommandLog<M> commandLog = new CommandLog<>(subject, 1, LENGTH);
      Set<Object> digests = new HashSet<>();
      for (int index = 0; index < LENGTH; index++) {
        commandLog.applyEach(machine, index, index + 1);
        digests.add(List.of(subject.digest(machine)));
      }
      RuleAssertions.holds(
          digests.size() >= 3,
          LENGTH + " entries produced only " + digests.size() + " distinct digests");
    }
  }

  private void sameCommandsHaveSameResults() throws Exception {
    for (int seed = 1; seed <= SEEDS; seed++) {
      try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
          M one = subject.open(temporaryDirectories.directory());
          M other = subject.open(temporaryDirectories.directory())) {
        CommandLog<M> commandLog = new CommandLog<>(subject, seed, LENGTH);
        Map<Long, Object> results = commandLog.applyEach(one, 0, LENGTH);
        CommandLog.sameResults(
            results, commandLog.apply(other, 0, LENGTH, new SplittableRandom(seed)));
      }
    }
  }

  private void sameCommandsComeToTheSameState() throws Exception {
    for (int seed = 1; seed <= SEEDS; seed++) {
      try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
          M one = subject.open(temporaryDirectories.directory());
          M other = subject.open(temporaryDirectories.directory())) {
        CommandLog<M> commandLog = new CommandLog<>(subject, seed, LENGTH);
        commandLog.applyEach(one, 0, LENGTH);
        commandLog.apply(other, 0, LENGTH, new SplittableRandom(seed));
        RuleAssertions.same(
            subject.digest(one),
            subject.digest(other),
            "the state after the same commands in larger batches");
      }
    }
  }

  /// Compared with a machine that applied one by one: one that shows a batch late is behind it.
  private void everyThreadSeesABatch() throws Exception {
    ExecutorService reader = Executors.newSingleThreadExecutor();
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M one = subject.open(temporaryDirectories.directory());
        M other = subject.open(temporaryDirectories.directory())) {
      CommandLog<M> commandLog = new CommandLog<>(subject, 7, LENGTH);
      SplittableRandom cuts = new SplittableRandom(7);
      for (long index = 0; index < LENGTH; ) {
        long end = Math.min(LENGTH, index + 2 + cuts.nextInt(9));
        commandLog.applyAtOnce(one, index, end);
        Object seen = reader.submit(() -> subject.digest(one)).get();
        commandLog.applyEach(other, index, end);
        RuleAssertions.same(
            subject.digest(other),
            seen,
            "the state seen by another thread right after entry " + end);
        index = end;
      }
    } finally {
      reader.close();
    }
  }

  private void entriesThatAreNoCommandsAreBorne() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      CommandLog<M> commandLog = new CommandLog<>(subject, 3, LENGTH);
      commandLog.applyAtOnce(machine, 0, 1); // opens a term: a batch without any command
      commandLog.apply(machine, 1, LENGTH, new SplittableRandom(3));
    }
  }
}

package dengine.testkit.conformance;

import dengine.engine.spi.StateMachine;
import dengine.testkit.conformance.Conformance.Check;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Conformance rules for restoring a state machine from a snapshot.
final class RestoreRules<M extends StateMachine> {

  private static final int LENGTH = 300;
  private static final int TAKEN = 200;

  private final StateMachineSubject<M> subject;
  private final CommandLog<M> commandLog;

  RestoreRules(StateMachineSubject<M> subject) {
    this.subject = subject;
    this.commandLog = new CommandLog<>(subject, 31, LENGTH);
  }

  List<Check> checks() {
    List<Check> checks =
        new ArrayList<>(
            List.of(
                new Check("aSnapshotGivesAllOfTheState", this::aSnapshotGivesAllOfTheState),
                new Check("aSnapshotReplacesWhatWasThere", this::aSnapshotReplacesWhatWasThere),
                new Check("readersSeeTheOldStateOrTheNewOne", this::readersSeeOldOrNew),
                new Check("aSnapshotThatEndsEarlyIsRefused", this::endsEarly),
                new Check("aSnapshotThatCannotBeReadIsRefused", this::cannotBeRead),
                new Check("aDamagedSnapshotDoesNotEndTheProcess", this::corruptSnapshot)));
    if (subject.writesEqualStatesEqually()) {
      checks.add(new Check("equalStatesAreWrittenEqually", this::equalStatesAreWrittenEqually));
    }
    return checks;
  }

  private void aSnapshotGivesAllOfTheState() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory());
        M copy = subject.open(temporaryDirectories.directory())) {
      restore(copy, snapshot(source));
      RuleAssertions.same(subject.digest(source), subject.digest(copy), "the restored state");
      Map<Long, Object> results = commandLog.applyEach(source, TAKEN, LENGTH);
      CommandLog.sameResults(results, commandLog.applyEach(copy, TAKEN, LENGTH));
      RuleAssertions.same(
          subject.digest(source), subject.digest(copy), "the state after further commands");
    }
  }

  private void equalStatesAreWrittenEqually() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory());
        M other = subject.open(temporaryDirectories.directory());
        M copy = subject.open(temporaryDirectories.directory())) {
      byte[] snapshot = snapshot(source);
      commandLog.apply(other, 0, TAKEN, new SplittableRandom(1));
      RuleAssertions.same(
          snapshot, TakenSnapshots.take(other), "the snapshot of a machine in the same state");
      restore(copy, snapshot);
      RuleAssertions.same(
          snapshot, TakenSnapshots.take(copy), "the snapshot of a restored machine");
    }
  }

  /// Much was there, and little is in the snapshot.
  private void aSnapshotReplacesWhatWasThere() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory());
        M copy = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(copy, 0, TAKEN / 2);
      new CommandLog<>(subject, 32, TAKEN, TAKEN - 5).applyEach(source, 0, TAKEN);
      restore(copy, TakenSnapshots.take(source));
      RuleAssertions.same(
          subject.digest(source), subject.digest(copy), "a state that was restored over another");
    }
  }

  /// A reader arrives in the middle, and may have to wait.
  private void readersSeeOldOrNew() throws Exception {
    ExecutorService reader = Executors.newSingleThreadExecutor();
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory());
        M copy = subject.open(temporaryDirectories.directory())) {
      byte[] snapshot = snapshot(source);
      commandLog.applyEach(copy, 0, TAKEN / 2);
      Object before = subject.digest(copy);
      List<Future<Object>> seen = new ArrayList<>();
      Halting in =
          new Halting(
              snapshot,
              () -> {
                Future<Object> read = reader.submit(() -> subject.digest(copy));
                seen.add(read);
                waitFor(read);
              });
      commandLog.restore(copy, in, TAKEN);
      Object after = reader.submit(() -> subject.digest(copy)).get();
      RuleAssertions.same(
          subject.digest(source), after, "the state read after restore has returned");
      for (Future<Object> read : seen) {
        Object state = read.get();
        RuleAssertions.holds(
            Objects.deepEquals(state, before) || Objects.deepEquals(state, after),
            "a reader saw " + state + " during a restore");
      }
    } finally {
      reader.close();
    }
  }

  private void endsEarly() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory())) {
      byte[] snapshot = snapshot(source);
      int length = snapshot.length;
      for (int cut : new int[] {0, 1, length / 4, length / 2, length * 3 / 4, length - 1}) {
        assertRestoreIsRejected(
            temporaryDirectories,
            "the first " + cut + " of " + length + " bytes of a snapshot",
            new ByteArrayInputStream(Arrays.copyOf(snapshot, Math.min(cut, length - 1))));
      }
    }
  }

  private void cannotBeRead() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory())) {
      InputStream broken =
          new Halting(
              snapshot(source),
              () -> {
                throw new IOException("read failed");
              });
      assertRestoreIsRejected(
          temporaryDirectories, "a snapshot that cannot be read to its end", broken);
    }
  }

  /// Afterwards the machine holds what it held, or fails at every use: never something else.
  private void assertRestoreIsRejected(
      TemporaryDirectories temporaryDirectories, String what, InputStream snapshot)
      throws Exception {
    try (M machine = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(machine, 0, TAKEN / 2);
      Object before = subject.digest(machine);
      RuleAssertions.failsToRead(what, () -> commandLog.restore(machine, snapshot, TAKEN));
      Object after;
      try {
        after = subject.digest(machine);
      } catch (RuntimeException e) {
        return;
      }
      RuleAssertions.same(before, after, "the state after " + what + " was rejected");
    }
  }

  /// The storage engine has verified what it hands out, so this is the last line only: a length
  /// that is nonsense must not ask for all of the memory.
  private void corruptSnapshot() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M source = subject.open(temporaryDirectories.directory())) {
      byte[] snapshot = snapshot(source);
      SplittableRandom random = new SplittableRandom(41);
      for (int i = 0; i < 64; i++) {
        byte[] corrupt = snapshot.clone();
        int place = i < 32 ? Math.min(i, corrupt.length - 1) : random.nextInt(corrupt.length);
        corrupt[place] ^= (byte) (i % 2 == 0 ? 0x7f : 1 << random.nextInt(8));
        try (M machine = subject.open(temporaryDirectories.directory())) {
          restore(machine, corrupt);
        } catch (IOException | RuntimeException e) {
          // Rejected, as expected.
        } catch (Error e) {
          throw new AssertionError("corrupting snapshot byte " + place + " caused " + e, e);
        }
      }
    }
  }

  private byte[] snapshot(M source) throws IOException {
    commandLog.applyEach(source, 0, TAKEN);
    byte[] snapshot = TakenSnapshots.take(source);
    RuleAssertions.holds(snapshot.length > 0, "the snapshot is empty");
    return snapshot;
  }

  private void restore(M machine, byte[] snapshot) throws IOException {
    commandLog.restore(machine, new ByteArrayInputStream(snapshot), TAKEN);
  }

  private static void waitFor(Future<Object> read) throws IOException {
    try {
      read.get(1, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      // The reader waits until the new state is there.
    } catch (ExecutionException e) {
      throw new IOException("a reader failed during a restore", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns its bytes in chunks, and runs an action halfway through.
  private static final class Halting extends InputStream {
    private final ByteArrayInputStream in;
    private final int length;
    private final TakenSnapshots.Interrupted.Between between;
    private boolean happened;

    Halting(byte[] bytes, TakenSnapshots.Interrupted.Between between) {
      this.in = new ByteArrayInputStream(bytes);
      this.length = bytes.length;
      this.between = between;
    }

    @Override
    public int read() throws IOException {
      halt();
      return in.read();
    }

    @Override
    public int read(byte[] target, int offset, int count) throws IOException {
      halt();
      return in.read(target, offset, Math.min(count, Math.max(1, length / 16)));
    }

    private void halt() throws IOException {
      if (!happened && in.available() <= length / 2) {
        happened = true;
        between.happen();
      }
    }
  }
}

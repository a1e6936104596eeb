package dengine.testkit.conformance;

import dengine.engine.spi.StateMachine;
import dengine.testkit.conformance.Conformance.Check;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Conformance rules for views, which capture a point in time and block neither reads nor writes.
final class ViewRules<M extends StateMachine> {

  private static final int LENGTH = 300;
  private static final long PATIENCE_SECONDS = 12;

  private final StateMachineSubject<M> subject;
  private final CommandLog<M> commandLog;

  ViewRules(StateMachineSubject<M> subject) {
    this.subject = subject;
    this.commandLog = new CommandLog<>(subject, 21, LENGTH);
  }

  List<Check> checks() {
    return List.of(
        new Check("laterBatchesDoNotChangeAView", this::laterBatchesDoNotChangeAView),
        new Check("applyGoesOnWhileAViewIsWritten", this::applyGoesOnWhileAViewIsWritten),
        new Check("severalViewsAreEachOfTheirMoment", this::severalViews),
        new Check("aViewMayBeClosedUnwritten", this::aViewMayBeClosedUnwritten),
        new Check("aViewSaysThatItCannotBeWritten", this::aViewSaysThatItCannotBeWritten));
  }

  private void laterBatchesDoNotChangeAView() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(machine, 0, 150);
      Object then = subject.digest(machine);
      StateMachine.View view = TakenSnapshots.view(machine);
      commandLog.applyEach(machine, 150, LENGTH);
      holds(temporaryDirectories, TakenSnapshots.write(view), 150, then);
    }
  }

  /// The snapshot's file takes no more until batches were applied.
  private void applyGoesOnWhileAViewIsWritten() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(2);
    CountDownLatch started = new CountDownLatch(1);
    CountDownLatch applied = new CountDownLatch(1);
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(machine, 0, 150);
      Object then = subject.digest(machine);
      StateMachine.View view = TakenSnapshots.view(machine);
      TakenSnapshots.Interrupted out =
          new TakenSnapshots.Interrupted(
              () -> {
                started.countDown();
                await(applied);
              });
      Future<?> writing = threads.submit(() -> write(view, out));
      RuleAssertions.holds(await(started), "the view wrote nothing");
      try {
        threads
            .submit(() -> commandLog.apply(machine, 150, LENGTH, new SplittableRandom(5)))
            .get(PATIENCE_SECONDS / 2, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        throw new AssertionError("apply blocks while a view is being written", e);
      } finally {
        applied.countDown();
        writing.get();
      }
      holds(temporaryDirectories, out.bytes(), 150, then);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    } finally {
      threads.close();
    }
  }

  private void severalViews() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(machine, 0, 100);
      Object first = subject.digest(machine);
      StateMachine.View one = TakenSnapshots.view(machine);
      commandLog.applyEach(machine, 100, 200);
      Object second = subject.digest(machine);
      StateMachine.View two = TakenSnapshots.view(machine);
      commandLog.applyEach(machine, 200, LENGTH);
      holds(temporaryDirectories, TakenSnapshots.write(two), 200, second);
      holds(temporaryDirectories, TakenSnapshots.write(one), 100, first);
    }
  }

  private void aViewMayBeClosedUnwritten() throws Exception {
    ExecutorService other = Executors.newSingleThreadExecutor();
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(machine, 0, 150);
      Object then = subject.digest(machine);
      StateMachine.View view = TakenSnapshots.view(machine);
      try {
        other.submit(view::close).get();
      } catch (ExecutionException e) {
        throw new AssertionError("closing a view failed: " + e.getCause(), e);
      }
      holds(temporaryDirectories, TakenSnapshots.take(machine), 150, then);
      commandLog.applyEach(machine, 150, LENGTH);
    } finally {
      other.close();
    }
  }

  /// Simulates a full disk. The node continues without this snapshot, which must not be mistaken
  /// for a complete one.
  private void aViewSaysThatItCannotBeWritten() throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories();
        M machine = subject.open(temporaryDirectories.directory())) {
      commandLog.applyEach(machine, 0, 150);
      TakenSnapshots.Interrupted full =
          new TakenSnapshots.Interrupted(
              () -> {
                throw new IOException("no space left");
              });
      try (StateMachine.View view = TakenSnapshots.view(machine)) {
        RuleAssertions.failsToRead("writing a view to a full disk", () -> view.writeTo(full));
      }
      Object then = subject.digest(machine);
      holds(temporaryDirectories, TakenSnapshots.take(machine), 150, then);
      commandLog.applyEach(machine, 150, LENGTH);
    }
  }

  private void holds(
      TemporaryDirectories temporaryDirectories, byte[] snapshot, long index, Object digest)
      throws Exception {
    try (M other = subject.open(temporaryDirectories.directory())) {
      commandLog.restore(other, new ByteArrayInputStream(snapshot), index);
      RuleAssertions.same(
          digest, subject.digest(other), "the state in a snapshot that was taken at " + index);
    }
  }

  private static boolean write(StateMachine.View view, TakenSnapshots.Interrupted out)
      throws IOException {
    try (view) {
      view.writeTo(out);
    }
    return true;
  }

  private static boolean await(CountDownLatch latch) {
    try {
      return latch.await(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}

package dengine.stress;

import dengine.api.lock.LockScenarios;
import dengine.engine.spi.WorkerScenarios;
import dengine.machine.session.PackerScenarios;
import dengine.stress.Fray.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Searches each scenario for lost wake-ups, and checks that the same search finds injected ones.
public final class WakeUpsMain {
  private static final int SCHEDULES = 1000;
  private static final String WORKER = "engine.spi.ThreadedExecution$ThreadedWorker";

  private record Scenario(Class<?> type, String method, List<InjectedBug> bugs) {
    Scenario(Class<?> type, String method, InjectedBug... bugs) {
      this(type, method, List.of(bugs));
    }
  }

  private static final List<Scenario> SCENARIOS =
      List.of(
          new Scenario(
              WorkerScenarios.class,
              "worker",
              new InjectedBug(WORKER, "becomeDormant", "woken"),
              new InjectedBug("engine.spi.ThreadStarter", "request", "unpark")),
          new Scenario(
              WorkerScenarios.class,
              "pool",
              new InjectedBug("engine.spi.ElasticPool$Worker", "awaitWork", "signal")),
          new Scenario(
              WorkerScenarios.class,
              "eventLoop",
              new InjectedBug("engine.event.SerialExecutor", "submitDeferrable", "resume")),
          new Scenario(
              LockScenarios.class,
              "waiters",
              new InjectedBug("api.lock.Waiters", "awaitWakeUp", "getAsBoolean")),
          new Scenario(
              LockScenarios.class,
              "lock",
              new InjectedBug("api.lock.BargingLock", "unlock", "wakeAll")),
          new Scenario(
              LockScenarios.class,
              "readWriteLock",
              new InjectedBug("api.lock.BargingReadWriteLock", "unlockForWriting", "wakeAll")),
          new Scenario(
              LockScenarios.class,
              "timer",
              new InjectedBug("api.lock.TaskTimer", "schedule", "wakeAll")),
          new Scenario(
              PackerScenarios.class,
              "packer",
              new InjectedBug("machine.session.Packer", "submit", "execute")));

  private WakeUpsMain() {}

  /// Takes a scratch directory that has Fray's jars in `lib`.
  public static void main(String[] args) throws IOException {
    var fray = new Fray(Path.of(args[0]));
    fray.install();
    boolean passed = true;
    for (Scenario scenario : SCENARIOS) {
      passed &= expect(Outcome.PASSED, fray, scenario, fray.home().resolve(scenario.method));
      for (InjectedBug bug : scenario.bugs) {
        Path directory = fray.home().resolve(scenario.method + "-with-bug-in-" + bug.method());
        bug.writeTo(directory);
        passed &= expect(Outcome.DEADLOCK, fray, scenario, directory);
      }
    }
    System.exit(passed ? 0 : 1);
  }

  private static boolean expect(Outcome expected, Fray fray, Scenario scenario, Path directory)
      throws IOException {
    Outcome outcome =
        fray.search(scenario.type, scenario.method, SCHEDULES, Files.createDirectories(directory));
    String verdict = outcome == expected ? "as expected" : "but expected " + expected;
    System.out.println(directory.getFileName() + ": " + outcome + ", " + verdict);
    return outcome == expected;
  }
}

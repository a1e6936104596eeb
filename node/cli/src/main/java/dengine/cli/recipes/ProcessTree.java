package dengine.cli.recipes;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Terminates a process and its descendants. Killing only a shell would leave its command running.
final class ProcessTree {

  /// Exit codes above this one stand for signals.
  private static final int SIGNALED = 128;

  private final Process process;

  /// Those that were seen alive. Once their parent has ended, nothing else leads to them.
  private final Set<ProcessHandle> descendants = ConcurrentHashMap.newKeySet();

  private volatile boolean terminated;

  ProcessTree(Process process) {
    this.process = process;
  }

  /// Sends SIGTERM to all of them, and SIGKILL to those that are left after a while. Any thread
  /// that can wait for as long.
  void endWithin(Duration grace) {
    terminate();
    try {
      Thread.sleep(grace);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    lookForDescendants();
    // Also what those have started whose parent has ended meanwhile.
    descendants.addAll(descendants.stream().flatMap(ProcessHandle::descendants).toList());
    process.destroyForcibly();
    parentsFirst().forEach(ProcessHandle::destroyForcibly);
  }

  /// Sends SIGTERM to all of them. Any thread.
  private void terminate() {
    terminated = true;
    lookForDescendants();
    process.destroy();
    parentsFirst().forEach(ProcessHandle::destroy);
  }

  /// A shell that outlived its current command, however briefly, would start the next one.
  private List<ProcessHandle> parentsFirst() {
    return descendants.stream()
        .map(one -> Map.entry(one, depth(one)))
        .sorted(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Counts only descendants, because the program itself may exit at any time.
  private int depth(ProcessHandle child) {
    return child.parent().filter(descendants::contains).map(parent -> 1 + depth(parent)).orElse(0);
  }

  private void lookForDescendants() {
    descendants.removeIf(one -> !one.isAlive());
    process.descendants().forEach(descendants::add);
  }

  /// Waits for the program, and after a signal also for the others. An interruption terminates
  /// them.
  ///
  /// @return the program's exit code
  int awaitEnd() {
    try {
      while (!process.waitFor(250, TimeUnit.MILLISECONDS)) {
        lookForDescendants();
      }
    } catch (InterruptedException signal) {
      terminate();
    }
    int code = process.onExit().join().exitValue();
    // An orphan that has ended counts as alive until somebody collects it, which in a container may
    // be never. It has no command any more.
    while ((terminated || code > SIGNALED)
        && descendants.stream()
            .anyMatch(one -> one.isAlive() && one.info().command().isPresent())) {
      if (Thread.interrupted()) {
        terminate();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
    return code;
  }
}

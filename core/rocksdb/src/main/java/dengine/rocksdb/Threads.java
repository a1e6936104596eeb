package dengine.rocksdb;

/// Waits for the background threads of a store.
final class Threads {

  private Threads() {}

  /// Waits for a thread that has been told to stop. An interrupt does not end the wait, because the
  /// thread may still be using files or native memory that the caller is about to release.
  @SuppressWarnings("ThreadJoinLoop") // it suggests Guava, which this module does not use
  static void join(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}

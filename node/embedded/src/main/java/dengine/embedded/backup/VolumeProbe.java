package dengine.embedded.backup;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// Notices a volume that hangs. Calls to it never fail, and a backup may take long for good
/// reasons, so a thread of its own asks for the free space, which no network file system caches.
/// Thread-safe.
final class VolumeProbe {
  private static final int POLLS_OF_PATIENCE = 3;

  private final Path directory;
  private final BackupOptions options;
  private final BooleanSupplier isRunning;
  private final DiskThread thread = new DiskThread("dengine-backup-probe", this::run);

  /// When the call in progress began, on the monotonic clock.
  private volatile OptionalLong asked = OptionalLong.empty();

  VolumeProbe(Path directory, BackupOptions options, BooleanSupplier isRunning) {
    this.directory = directory;
    this.options = options;
    this.isRunning = isRunning;
  }

  DiskThread thread() {
    return thread;
  }

  private void run() {
    try {
      while (isRunning.getAsBoolean()) {
        asked = OptionalLong.of(System.nanoTime());
        var unused = options.freeBytes().applyAsLong(directory);
        asked = OptionalLong.empty();
        Thread.sleep(options.pollInterval());
      }
    } catch (InterruptedException stopping) {
      // The node is closing.
    }
  }

  /// Empty while the volume responds.
  Optional<String> problem() {
    long now = System.nanoTime();
    Duration silence = Duration.ofNanos(now - asked.orElse(now));
    if (silence.compareTo(options.pollInterval().multipliedBy(POLLS_OF_PATIENCE)) <= 0) {
      return Optional.empty();
    }
    return Optional.of(
        "%s has not responded for %s s, so nothing is backed up; check its disk or mount"
            .formatted(directory, silence.toSeconds()));
  }
}

package dengine.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A value that is loaded from files and reloaded when they change. If the new files are unusable,
/// the old value is kept and the reason is logged.
///
/// It compares contents rather than timestamps, because certificate renewal tools may swap a link
/// or preserve the timestamp. One thread checks for changes; any thread may read the value.
final class Reloaded<T> implements AutoCloseable {

  private static final System.Logger LOGGER = System.getLogger(Reloaded.class.getName());
  static final Duration PERIOD = Duration.ofSeconds(5);

  private final List<Path> files;
  private final Function<Optional<T>, T> make;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(Reloaded::thread);
  private final ScheduledFuture<?> looks;
  private volatile T current;
  private byte[] seen;

  /// The contents that could not be used at the last look.
  private byte @Nullable [] rejectedContents;

  private volatile @Nullable String rejection;

  /// @param make reads the files, given the result in use; throws [TlsFileException] if they
  ///     cannot be used
  Reloaded(List<Path> files, Function<Optional<T>, T> make, Duration period) {
    this.files = List.copyOf(files);
    this.make = make;
    this.seen = digest();
    this.current = make.apply(Optional.empty());
    this.looks =
        thread.scheduleWithFixedDelay(
            this::look, period.toMillis(), period.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static Thread thread(Runnable work) {
    Thread thread = new Thread(work, "dengine-certificates");
    thread.setDaemon(true);
    return thread;
  }

  T get() {
    return current;
  }

  /// Why the files on disk are not in use; empty if they are.
  Optional<String> rejection() {
    return Optional.ofNullable(rejection);
  }

  /// Looks whether the files have changed.
  synchronized void look() {
    byte[] now = digest();
    if (Arrays.equals(now, seen)) {
      rejectedContents = null;
      rejection = null;
      return;
    }
    try {
      current = make.apply(Optional.of(current));
      seen = now;
      rejectedContents = null;
      rejection = null;
      LOGGER.log(System.Logger.Level.INFO, "event=certificates-renewed files=\"{0}\"", files);
    } catch (IllegalArgumentException | IllegalStateException unusable) {
      reject(now, String.valueOf(unusable.getMessage()));
    }
  }

  /// A certificate and its key are rarely exchanged at the same moment: only what is still wrong at
  /// the second look is an error.
  private void reject(byte[] contents, String why) {
    boolean again = Arrays.equals(contents, rejectedContents);
    if (again && rejection == null) {
      LOGGER.log(
          System.Logger.Level.ERROR,
          "event=certificates-refused reason=\"{0}\" detail=\"the previous certificates"
              + " stay in use\"",
          why.replace('"', '\''));
    }
    rejection = again ? why : null;
    rejectedContents = contents;
  }

  private byte[] digest() {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      for (Path file : files) {
        try {
          digest.update(Files.readAllBytes(file));
        } catch (IOException missing) {
          digest.update((byte) 0);
        }
        digest.update((byte) 1);
      }
      return digest.digest();
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible); // every Java platform has it
    }
  }

  @Override
  public void close() {
    looks.cancel(false);
    thread.shutdown();
  }
}

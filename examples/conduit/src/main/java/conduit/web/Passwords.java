package conduit.web;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.springframework.security.crypto.argon2.Argon2PasswordEncoder;
import org.springframework.stereotype.Component;

/// Hashes passwords with Argon2id. Each hash contains its salt and its parameters, so you can raise
/// the cost without invalidating the stored ones.
@Component
final class Passwords {

  private static final int SALT_BYTES = 16;
  private static final int HASH_BYTES = 32;

  // The minimum that OWASP recommends.
  private static final int PARALLELISM = 1;
  private static final int MEMORY_KIB = 19 * 1024;
  private static final int ITERATIONS = 2;

  // Hashing shares the heap and the CPUs with the node, so a burst of logins must not use them up.
  private static final int MAX_CONCURRENT = 2;
  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  /// Too many passwords are being hashed.
  static final class BusyException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private final Argon2PasswordEncoder argon2 =
      new Argon2PasswordEncoder(SALT_BYTES, HASH_BYTES, PARALLELISM, MEMORY_KIB, ITERATIONS);
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT, true);

  String hash(String password) {
    return withPermit(() -> argon2.encode(password));
  }

  boolean matches(String password, String hash) {
    return withPermit(() -> argon2.matches(password, hash));
  }

  private <T> T withPermit(Supplier<T> work) {
    try {
      if (!permits.tryAcquire(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new BusyException();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new BusyException();
    }
    try {
      return work.get();
    } finally {
      permits.release();
    }
  }
}

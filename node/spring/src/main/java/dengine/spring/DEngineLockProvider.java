package dengine.spring;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.KeyValue;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.ReadPolicy;
import dengine.api.log.SafeLogger;
import dengine.api.scope.RecipeScope;
import dengine.api.scope.Scheduler;
import dengine.api.spi.AsyncCalls;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.Utils;

/// A ShedLock lock provider backed by the cluster. Each lock is a key that expires after
/// `lockAtMostFor`. Expiry uses cluster time, so the machines' clocks may differ.
///
/// A lock is only changed by compare-and-swap, and each holder writes a unique value. A holder
/// whose lock has expired therefore cannot release or extend the next holder's lock.
/// Each extension changes the value too, so a delayed request cannot shorten a later extension.
///
/// An interrupt does not abort a call, because that could leave a lock taken until it expires. The
/// thread keeps its interrupt status, and the client's deadline bounds each request.
///
/// [#lock] returns empty if the client rejects the write because its node is not the leader, as an
/// embedded engine's own client does.
public final class DEngineLockProvider implements ExtensibleLockProvider {

  private static final System.Logger LOG = SafeLogger.of(DEngineLockProvider.class.getName());

  /// The value of a lock between its release and its expiry, which may take 100 ms. It can be taken
  /// at once.
  private static final Bytes RELEASED = Bytes.of("released");

  private static final Duration SHORTEST = Duration.ofMillis(1);

  private final AsyncClient client;
  private final RecipeScope scope;
  private final Scheduler scheduler;
  private final String prefix;

  /// Creates a provider whose locks are keys under `prefix`.
  ///
  /// @param client any client of the cluster; the caller remains responsible for closing it
  /// @param prefix prepended to each lock's name to form its key
  public DEngineLockProvider(Client client, String prefix) {
    this.client = RecipeScope.requests(client);
    this.scope = RecipeScope.of(client);
    this.scheduler = scope.scheduler();
    this.prefix = prefix;
  }

  /// Takes a lock if it is free. A request that timed out and arrives after the release can take
  /// the lock again until `lockAtMostFor` has passed.
  ///
  /// @throws DEngineException if the cluster did not respond in time. If it stays unreachable, the
  ///     lock may remain taken until `lockAtMostFor` has passed
  @Override
  public Optional<SimpleLock> lock(LockConfiguration wanted) {
    scheduler.requireMayBlock();
    Bytes key = Bytes.of(prefix + wanted.getName());
    Bytes holder = Bytes.of(Utils.getHostname() + "/" + scope.newId());
    Duration longest = atLeast(SHORTEST, wanted.getLockAtMostFor());
    long since = System.nanoTime();
    try {
      return repeatIfUnknown(() -> take(key, holder, longest))
          ? Optional.of(new Held(wanted, key, holder, holder, since))
          : Optional.empty();
    } catch (NotLeaderException follower) {
      LOG.log(System.Logger.Level.DEBUG, "event=lock-left-to-leader key=\"{0}\"", key.text());
      return Optional.empty();
    } catch (DEngineException failure) {
      // An attempt may have taken the lock, and the caller has nothing to release it with.
      var unused = client.replace(key, holder, RELEASED, SHORTEST);
      throw failure;
    }
  }

  private boolean take(Bytes key, Bytes holder, Duration longest) {
    if (AsyncCalls.await(client.putIfAbsent(key, holder, longest)).succeeded()) {
      return true;
    }
    Optional<Bytes> current = AsyncCalls.await(client.get(key)).map(KeyValue::value);
    if (current.isPresent()) {
      Bytes value = current.get();
      // The caller's own value comes from an earlier attempt whose outcome was unknown.
      if (!value.equals(RELEASED) && !value.equals(holder)) {
        return false;
      }
      if (AsyncCalls.await(client.replace(key, value, holder, longest)).succeeded()) {
        return true;
      }
    }
    // The key can expire between any two of these calls. If this attempt fails too, another caller
    // has held the lock in the meantime.
    return AsyncCalls.await(client.putIfAbsent(key, holder, longest)).succeeded();
  }

  /// Makes an attempt once more if the outcome of the first is unknown. That is safe because nobody
  /// else writes the value of this holder.
  private static boolean repeatIfUnknown(BooleanSupplier attempt) {
    try {
      return attempt.getAsBoolean();
    } catch (OutcomeUnknownException unknown) {
      return attempt.getAsBoolean();
    }
  }

  private static Duration atLeast(Duration least, Duration wanted) {
    return wanted.compareTo(least) < 0 ? least : wanted;
  }

  /// A lock that was taken. Its value tells its holder from all others.
  private final class Held extends AbstractSimpleLock {

    private final Bytes key;
    private final Bytes holder;

    /// The key's last known value, which starts with `holder`.
    private final Bytes value;

    private final long since;

    Held(LockConfiguration taken, Bytes key, Bytes holder, Bytes value, long since) {
      super(taken);
      this.key = key;
      this.holder = holder;
      this.value = value;
      this.since = since;
    }

    @Override
    protected void doUnlock() {
      scheduler.requireMayBlock();
      // Not by the clock of ShedLock: the machine's may have been set since.
      Duration left = lockConfiguration.getLockAtLeastFor().minusNanos(System.nanoTime() - since);
      boolean early = left.compareTo(SHORTEST) > 0;
      Bytes next = early ? newValue() : RELEASED;
      try {
        if (!release(next, early ? left : SHORTEST)) {
          LOG.log(
              System.Logger.Level.WARNING,
              "event=lock-lost-before-release key=\"{0}\" lock-at-most-for={1}",
              key.text(),
              lockConfiguration.getLockAtMostFor());
        }
      } catch (DEngineException failure) {
        // The work is done, and the lock expires automatically.
        LOG.log(
            System.Logger.Level.WARNING,
            "event=lock-not-released key=\"{0}\" expires-within={1} cause=\"{2}\"",
            key.text(),
            lockConfiguration.getLockAtMostFor(),
            failure.getMessage());
      }
    }

    /// Whether this holder still had the lock.
    private boolean release(Bytes next, Duration left) {
      try {
        return rewrite(next, left);
      } catch (OutcomeUnknownException unknown) {
        // Once more. It fails if the first attempt released the lock, so it says nothing.
        var unused = rewrite(next, left);
        return true;
      }
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration wanted) {
      scheduler.requireMayBlock();
      Duration longest = atLeast(SHORTEST, wanted.getLockAtMostFor());
      long now = System.nanoTime();
      Bytes next = newValue();
      return repeatIfUnknown(() -> rewrite(next, longest))
          ? Optional.of(new Held(wanted, key, holder, next, now))
          : Optional.empty();
    }

    private Bytes newValue() {
      return Bytes.of(holder.text() + "/" + scope.newId());
    }

    /// Writes the key if this holder still has it. Retries once for each of its own earlier writes
    /// that took effect without a response.
    private boolean rewrite(Bytes next, Duration ttl) {
      Optional<Bytes> own = Optional.of(value);
      while (own.isPresent() && !own.get().equals(next)) {
        if (AsyncCalls.await(client.replace(key, own.get(), next, ttl)).succeeded()) {
          return true;
        }
        own =
            AsyncCalls.await(client.get(key, ReadPolicy.LINEARIZABLE))
                .map(KeyValue::value)
                .filter(found -> found.startsWith(holder));
      }
      return own.isPresent();
    }
  }
}

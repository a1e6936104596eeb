package dengine.recipes;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.Swap;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.scope.RecipeScope;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A key with a unique name that exists while its owner renews it. Thread-safe.
final class OwnedKey extends KeepAlive {

  /// Most locks are released sooner than this, and never pay for a watch.
  private static final long WATCH_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /// Completes when the key has been created, or fails if that is not known.
  final CompletableFuture<Void> created = new CompletableFuture<>();

  private final Bytes key;
  private volatile long createRevision;
  private volatile boolean mayExist;
  private volatile boolean isInUse;

  // Guarded by the lock.
  private Bytes value;
  private long valueRevision;
  private @Nullable Future<?> nextWatch;
  private @Nullable Watch watch;

  private OwnedKey(Client client, Bytes key, Bytes value, Duration ttl) {
    super(client, ttl);
    this.key = key;
    this.value = value;
  }

  /// Starts to create a key below the prefix. The caller must release it, even if that fails.
  ///
  /// @throws ClosedException if the client is closing
  static OwnedKey create(Client client, String prefix, Bytes value, Duration ttl) {
    OwnedKey own =
        new OwnedKey(client, Bytes.of(prefix + RecipeScope.of(client).newId()), value, ttl);
    own.register();
    var unused = own.ended.thenRun(own::stopWatching);
    long sentAt = own.scheduler.nanoTime();
    call(
        () -> own.put().thenApply(Swap::revision).exceptionallyCompose(own::resolve),
        (revision, failure) -> {
          if (failure == null) {
            own.createRevision = revision;
            own.mayExist = true;
            own.renewed(sentAt);
            own.created.complete(null);
          } else {
            own.created.completeExceptionally(failure);
          }
        });
    return own;
  }

  private CompletableFuture<Swap> put() {
    return RecipeScope.requests(client).putIfAbsent(key, value(), ttl);
  }

  /// The first attempt may have created the key, or may still do so. A second one settles it.
  private CompletableFuture<Long> resolve(Throwable failure) {
    if (!(TimeLimit.unwrap(failure) instanceof OutcomeUnknownException)) {
      return failedFuture(failure);
    }
    mayExist = true;
    return put()
        .thenCompose(
            second ->
                second.succeeded()
                    ? completedFuture(second.revision())
                    : RecipeScope.requests(client)
                        .get(key)
                        .thenApply(it -> it.orElseThrow().createRevision()))
        .exceptionallyCompose(
            again ->
                failedFuture(
                    new ClusterUnavailableException(
                        "it is not known whether " + key + " exists", again)));
  }

  Bytes key() {
    return key;
  }

  /// Increases from each owner to the next.
  long createRevision() {
    return createRevision;
  }

  Bytes value() {
    try (var held = lock.hold()) {
      return value;
    }
  }

  /// Responses may arrive in any order, so the revision decides which value is current.
  private void stored(Bytes written, long revision) {
    try (var held = lock.hold()) {
      if (revision > valueRevision) {
        value = written;
        valueRevision = revision;
      }
    }
  }

  /// Whether a record is this key, and not one that was created again.
  boolean is(KeyValue found) {
    return found.createRevision() == createRevision && found.key().equals(key);
  }

  /// Reports that the key no longer exists.
  void gone() {
    lose("its key was deleted or has expired");
  }

  /// Changes the value.
  ///
  /// @throws ClosedException if the key is lost or released
  /// @throws DEngineException if it is not known to have changed
  void replace(Bytes next) {
    while (isValid()) {
      long sentAt = scheduler.nanoTime();
      Swap swap = client.replace(key, value(), next, ttl);
      if (swap.succeeded()) {
        stored(next, swap.revision());
        renewed(sentAt);
        return;
      }
      verify(client.get(key));
    }
    throw new ClosedException("the claim on key " + key);
  }

  @Override
  CompletableFuture<Boolean> renew(AsyncClient via) {
    Bytes current = value();
    return via.replace(key, current, current, ttl)
        .thenCompose(
            swap ->
                swap.succeeded()
                    ? completedFuture(true)
                    : via.get(key).thenAccept(this::verify).thenApply(done -> false));
  }

  /// Reports a loss, or adopts the stored value: a write with an unknown outcome may have set it.
  private void verify(Optional<KeyValue> found) {
    found.filter(this::is).ifPresentOrElse(it -> stored(it.value(), it.modRevision()), this::gone);
  }

  /// Notices a deletion from now on without waiting for the next renewal.
  void watchForDeletion() {
    watchIn(WATCH_DELAY_NANOS);
  }

  private void watchIn(long nanos) {
    try (var held = lock.hold()) {
      cancel(nextWatch);
      if (!ended.isDone()) {
        nextWatch = scheduler.schedule(this::startWatch, nanos);
      }
    }
  }

  private void startWatch() {
    // The read finds a deletion that preceded the watch.
    call(
        () ->
            RecipeScope.requests(client)
                .watch(key)
                .thenCompose(this::listenAndRead)
                .thenAccept(this::verify),
        (done, failure) -> {
          if (failure != null && !loseIfFatal(failure)) {
            watchIn(ttl.toNanos() / 3);
          }
        });
  }

  private CompletableFuture<Optional<KeyValue>> listenAndRead(Watch begun) {
    begun.listen(
        event -> {
          if (event instanceof WatchEvent.Delete) {
            gone();
          } else if (event instanceof WatchEvent.Canceled) {
            watchForDeletion();
          }
        });
    replaceWatch(begun);
    if (ended.isDone()) {
      stopWatching();
    }
    return RecipeScope.requests(client).get(key);
  }

  private void stopWatching() {
    watchIn(0); // only cancels, because this has ended
    replaceWatch(null);
  }

  private void replaceWatch(@Nullable Watch next) {
    Watch previous;
    try (var held = lock.hold()) {
      previous = watch;
      watch = next;
    }
    if (previous != null) {
      previous.close();
    }
  }

  /// Says whether work that relies on this key is known to be running.
  void setInUse(boolean inUse) {
    isInUse = inUse;
  }

  /// A release would let the next owner start beside work that is still running.
  @Override
  public boolean outlivesClient() {
    return isInUse;
  }

  /// Waits for the creation, which could otherwise overtake the deletion.
  @Override
  CompletableFuture<?> remove() {
    return created
        .exceptionally(failure -> null)
        .thenCompose(
            done -> mayExist ? RecipeScope.requests(client).delete(key) : completedFuture(0L));
  }

  @Override
  String lossEvent() {
    return "event=lost";
  }

  @Override
  String logField() {
    return "key=" + RecipeKeys.quoted(key);
  }
}

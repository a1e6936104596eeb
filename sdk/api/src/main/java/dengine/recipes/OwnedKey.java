package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.Swap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A key that exists while its owner renews it. Nobody else writes it, so its value tells whether
/// it is still the owner's.
///
/// The owner counts the time to live from before it sent the write, and less a tenth. So it takes
/// the key for lost before the cluster removes it, unless the process stands still or clocks run at
/// very different rates.
final class OwnedKey {

  /// Renewals are asynchronous calls, so one thread does for all keys. It ends when there are none.
  static final ScheduledThreadPoolExecutor TIMER = timer();

  private static final System.Logger LOG = System.getLogger(OwnedKey.class.getName());
  private static final String GONE = "somebody removed it, or it has expired";
  private static final long SHORTEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(10);

  private enum State {
    OWNED,
    LOST,
    GIVEN_UP
  }

  private final Client client;
  private final Bytes key;
  private final Duration ttl;
  private final long createRevision;

  // Guarded by `this`.
  private Bytes value;
  private State state = State.OWNED;
  private @Nullable String whyLost;
  private long validUntil;
  private long renewAt;
  private boolean writing;
  private @Nullable Future<?> nextTick;
  private final List<Runnable> listeners = new ArrayList<>();

  private OwnedKey(
      Client client, Bytes key, Bytes value, Duration ttl, long createRevision, long sentAt) {
    this.client = client;
    this.key = key;
    this.value = value;
    this.ttl = ttl;
    this.createRevision = createRevision;
    renewed(sentAt);
  }

  private static ScheduledThreadPoolExecutor timer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "dengine-recipes");
              thread.setDaemon(true);
              return thread;
            });
    timer.setKeepAliveTime(10, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    timer.setRemoveOnCancelPolicy(true);
    return timer;
  }

  /// Creates the key and begins to renew it.
  ///
  /// @param key that nobody else uses
  /// @param ttl how long the key outlives its last renewal
  /// @throws DEngineException if it cannot be created
  static OwnedKey create(Client client, Bytes key, Bytes value, Duration ttl) {
    long sentAt = System.nanoTime();
    long revision;
    try {
      revision = client.putIfAbsent(key, value, ttl).revision();
    } catch (OutcomeUnknownException unknown) {
      revision = revisionOfSecond(client, key, value, ttl);
    }
    OwnedKey created = new OwnedKey(client, key, value, ttl, revision, sentAt);
    created.schedule();
    return created;
  }

  /// The first attempt may have created the key, or do it a moment later. Either way a second one
  /// settles it.
  private static long revisionOfSecond(Client client, Bytes key, Bytes value, Duration ttl) {
    try {
      Swap second = client.putIfAbsent(key, value, ttl);
      return second.succeeded()
          ? second.revision()
          : client.get(key).map(KeyValue::createRevision).orElseThrow();
    } catch (DEngineException | NoSuchElementException failure) {
      remove(client, key);
      throw new ClusterUnavailableException("it is not known whether " + key + " exists", failure);
    }
  }

  Bytes key() {
    return key;
  }

  /// Grows from each owner to the next.
  long createRevision() {
    return createRevision;
  }

  synchronized Bytes value() {
    return value;
  }

  /// Whether a record is this key, and not one that was created again.
  boolean is(KeyValue found) {
    return found.createRevision() == createRevision && found.key().equals(key);
  }

  /// A read has not found the key.
  void gone() {
    lose(GONE);
  }

  /// Whether the key certainly exists, as far as this machine's clock can tell.
  synchronized boolean isOwned() {
    return state == State.OWNED && System.nanoTime() < validUntil;
  }

  /// Empty unless the key was lost.
  synchronized Optional<String> whyLost() {
    return Optional.ofNullable(whyLost);
  }

  /// Runs a task on a thread of its own when the key is lost; at once if it is.
  void whenLost(Runnable task) {
    synchronized (this) {
      if (state == State.OWNED) {
        listeners.add(task);
        return;
      }
      if (state == State.GIVEN_UP) {
        return;
      }
    }
    run(task);
  }

  /// Changes the value.
  ///
  /// @throws ClosedException if the key is lost or given up
  /// @throws DEngineException if it is not known to be changed
  void replace(Bytes next) {
    while (!replaceOnce(next)) {
      if (!adopt(client.get(key))) {
        throw new ClosedException("the place at " + key);
      }
    }
  }

  private boolean replaceOnce(Bytes next) {
    Bytes present = begin();
    long sentAt = System.nanoTime();
    boolean replaced = false;
    try {
      replaced = client.replace(key, present, next, ttl).succeeded();
      return replaced;
    } finally {
      ended(replaced ? next : null, sentAt);
    }
  }

  /// Waits for a write that is under way, and begins another one.
  private synchronized Bytes begin() {
    boolean interrupted = false;
    while (writing && state == State.OWNED) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true; // the write ends within its deadline
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (state != State.OWNED) {
      throw new ClosedException("the place at " + key);
    }
    writing = true;
    return value;
  }

  /// @param written the present value; null if it is not known to be written
  private synchronized void ended(@Nullable Bytes written, long sentAt) {
    writing = false;
    notifyAll();
    if (written != null) {
      value = written;
      renewed(sentAt);
    } else {
      renewAt = System.nanoTime() + Math.max(SHORTEST_PAUSE, ttl.toNanos() / 20);
    }
    schedule();
  }

  private synchronized void renewed(long sentAt) {
    long lifetime = ttl.toNanos();
    validUntil = sentAt + lifetime - lifetime / 10;
    renewAt = sentAt + lifetime / 3;
  }

  /// Replaces the next tick: while a write is under way, that is only due when all is too late.
  private synchronized void schedule() {
    if (nextTick != null) {
      nextTick.cancel(false);
    }
    if (state == State.OWNED) {
      long due = writing ? validUntil : Math.min(renewAt, validUntil);
      long pause = Math.max(SHORTEST_PAUSE, due - System.nanoTime());
      nextTick = TIMER.schedule(this::tick, pause, TimeUnit.NANOSECONDS);
    }
  }

  private void tick() {
    Bytes present = null;
    synchronized (this) {
      long now = System.nanoTime();
      if (state == State.OWNED && now >= validUntil) {
        lose("it was not renewed in time");
      } else if (state == State.OWNED && !writing && now >= renewAt) {
        writing = true;
        present = value;
      }
    }
    if (present != null) {
      renew(present);
    }
    schedule();
  }

  private void renew(Bytes present) {
    long sentAt = System.nanoTime();
    callAsync(
        () -> client.async().replace(key, present, present, ttl),
        (swap, failure) -> {
          boolean renewed = failure == null && swap.succeeded();
          ended(renewed ? present : null, sentAt);
          if (failure == null && !renewed) {
            var unused = client.async().get(key).thenAccept(this::adopt);
          } else if (failure instanceof ClosedException) {
            lose("the client was closed");
          }
        });
  }

  /// Starts a call, and passes on its result or its unwrapped failure, even one that it throws.
  static <T> void callAsync(
      Supplier<CompletableFuture<T>> call, BiConsumer<T, @Nullable Throwable> done) {
    CompletableFuture<T> future;
    try {
      future = call.get();
    } catch (RuntimeException failure) {
      future = CompletableFuture.failedFuture(failure);
    }
    var unused =
        future.whenComplete(
            (result, e) ->
                done.accept(result, e instanceof CompletionException ? e.getCause() : e));
  }

  /// The key has another value than expected: it is lost, or a write of unknown outcome took
  /// effect. Takes over the stored value in the second case.
  ///
  /// @return false if the key is lost
  private boolean adopt(Optional<KeyValue> found) {
    Optional<KeyValue> own = found.filter(this::is);
    if (own.isEmpty()) {
      lose(GONE);
      return false;
    }
    synchronized (this) {
      value = own.get().value();
    }
    return true;
  }

  private void lose(String why) {
    List<Runnable> tasks;
    synchronized (this) {
      if (state != State.OWNED) {
        return;
      }
      state = State.LOST;
      whyLost = why;
      tasks = List.copyOf(listeners);
      notifyAll();
    }
    LOG.log(System.Logger.Level.WARNING, "event=lost key={0} reason=\"{1}\"", key, why);
    tasks.forEach(OwnedKey::run);
  }

  static void run(Runnable task) {
    Thread thread = new Thread(task, "dengine-recipes-lost");
    thread.setDaemon(true);
    thread.start();
  }

  /// Removes the key. Waits for that as long as the client does, also on an interrupted thread,
  /// whose caller may be about to end the process. If it fails, the key expires.
  void giveUp() {
    synchronized (this) {
      if (state == State.GIVEN_UP) {
        return;
      }
      state = State.GIVEN_UP;
      schedule();
      notifyAll();
    }
    remove(client, key);
  }

  private static void remove(Client client, Bytes key) {
    try {
      var unused = client.async().delete(key).join(); // waits even if the thread is interrupted
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.DEBUG, "event=left-to-expire key={0} cause=\"{1}\"", key, e);
    }
  }
}

package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.Page;
import dengine.api.RateLimitedException;
import dengine.api.RejectedException;
import dengine.api.TimeToLive;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.api.scope.RecipeScope;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A FIFO queue of processes that wait for the same resource. Each has an [OwnedKey] under a
/// prefix, and those with the lowest create revisions hold the resource. If it allows only one
/// holder, each waiter watches the key just before its own, so a release wakes only one process.
///
/// @param places the maximum number of concurrent holders
record WaitingLine(Client client, String prefix, Duration ttl, int places) {

  /// How long a place outlives a process that died, unless the application says otherwise.
  static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

  /// Renewals must arrive in time, over a change of the leader if possible.
  private static final Duration SHORTEST_TTL = Duration.ofMillis(500);

  static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// The most keys in one multi-key read.
  private static final int MAX_KEYS = 1024;

  WaitingLine {
    if (ttl.compareTo(SHORTEST_TTL) < 0 || ttl.compareTo(TimeToLive.LONGEST) > 0) {
      throw new InvalidRequestException(
          "time to live", ttl, SHORTEST_TTL.toMillis() + " ms to 100 years");
    }
    if (places < 1) {
      throw new InvalidRequestException("permits", places, "1 or more");
    }
  }

  /// Waits for its turn.
  ///
  /// @throws ClusterUnavailableException also if the thread is interrupted
  OwnedKey enter(Bytes value) {
    return enter(value, TimeLimit.NONE).orElseThrow();
  }

  /// Takes a free place without waiting. Only the client's deadline limits the requests.
  Optional<OwnedKey> enterIfFree(Bytes value) {
    return enter(value, new TimeLimit(client, TimeLimit.NONE), false);
  }

  /// Waits for its turn for a limited time; not at all if that is zero.
  Optional<OwnedKey> enter(Bytes value, Duration timeout) {
    return enter(value, new TimeLimit(client, timeout), timeout.compareTo(Duration.ZERO) > 0);
  }

  private Optional<OwnedKey> enter(Bytes value, TimeLimit limit, boolean waits) {
    TimeLimit.checkInterrupt();
    try {
      // A caller that does not wait writes nothing while all places are taken.
      return waits || Pages.entries(limit.response(read())).size() < places
          ? queue(value, limit, waits)
          : Optional.empty();
    } catch (TimeoutException noResponse) {
      return Optional.empty();
    }
  }

  private Optional<OwnedKey> queue(Bytes value, TimeLimit limit, boolean waits) {
    String ownPrefix = prefix + ProcessId.current().keyPrefix();
    OwnedKey own = OwnedKey.create(client, ownPrefix, value, ttl);
    boolean hasTurn = false;
    boolean responds = true;
    try {
      limit.response(own.created);
      do {
        try {
          if (!own.isValid()) {
            // The others cannot know that this one is still waiting, so it starts at the end.
            var unused = own.release();
            own = OwnedKey.create(client, ownPrefix, value, ttl);
            limit.response(own.created);
          }
          Ahead ahead = ahead(own, limit.response(read()));
          hasTurn = ahead.keys.size() < places && own.isValid();
          if (hasTurn) {
            own.watchForDeletion();
            return Optional.of(own);
          }
          if (waits && ahead.keys.size() >= places) {
            awaitDeparture(own, ahead, limit);
          }
        } catch (RejectedException failure) {
          if (!isTransient(failure) || !waits) {
            throw failure;
          }
          limit.waitFor(new CompletableFuture<>(), RETRY_NANOS);
        }
      } while (waits && limit.left() > 0);
      return Optional.empty();
    } catch (TimeoutException noResponse) {
      responds = false;
      return Optional.empty();
    } finally {
      if (!hasTurn) {
        CompletableFuture<?> cleanup = own.release();
        if (responds) {
          limit.awaitCleanup(cleanup);
        }
      }
    }
  }

  /// The keys that came first, oldest first, as of a revision.
  private record Ahead(long revision, List<Bytes> keys) {}

  private CompletableFuture<List<Page>> read() {
    return Pages.read(client, Bytes.of(prefix));
  }

  private static Ahead ahead(OwnedKey own, List<Page> pages) {
    List<KeyValue> line = Pages.entries(pages);
    // Without its key, it would take a turn that nobody else knows about.
    if (line.stream().noneMatch(own::is)) {
      own.gone();
    }
    return new Ahead(
        pages.get(0).revision(),
        line.stream()
            .filter(each -> each.createRevision() <= own.createRevision() && !own.is(each))
            .sorted(Comparator.comparingLong(KeyValue::createRevision))
            .map(KeyValue::key)
            .toList());
  }

  /// The first in line, if there is one.
  Optional<KeyValue> first() {
    return Pages.entries(client, prefix).stream()
        .min(Comparator.comparingLong(KeyValue::createRevision));
  }

  /// Waits until a place may be free, the caller's own key is lost, or the time is up.
  private void awaitDeparture(OwnedKey own, Ahead ahead, TimeLimit limit) throws TimeoutException {
    // While the keys directly ahead exist, they alone fill all places.
    List<Bytes> nearest = ahead.keys.subList(ahead.keys.size() - places, ahead.keys.size());
    WatchOptions after = WatchOptions.DEFAULT.from(ahead.revision + 1);
    CompletableFuture<Watch> watch =
        places == 1
            ? RecipeScope.requests(client).watch(nearest.get(0), after)
            : RecipeScope.requests(client).watchPrefix(Bytes.of(prefix), after);
    CompletableFuture<Object> changed =
        CompletableFuture.anyOf(own.ended, watch.thenCompose(it -> deletion(it, nearest)));
    try {
      while (!limit.waitFor(changed, ttl.toNanos())) {
        // A watch on a partitioned node stays silent, and this waiter would block the whole line.
        if (limit.left() <= 0 || isAnyMissing(nearest, limit)) {
          return;
        }
      }
      limit.response(changed);
    } finally {
      var unused = watch.thenAccept(Watch::close);
    }
  }

  private static CompletableFuture<Void> deletion(Watch watch, List<Bytes> keys) {
    Set<Bytes> watched = Set.copyOf(keys);
    CompletableFuture<Void> deleted = new CompletableFuture<>();
    watch.listen(
        event -> {
          if ((event instanceof WatchEvent.Delete gone && watched.contains(gone.key()))
              || event instanceof WatchEvent.Canceled) {
            deleted.complete(null);
          }
        });
    return deleted;
  }

  private boolean isAnyMissing(List<Bytes> keys, TimeLimit limit) throws TimeoutException {
    return keys.size() > MAX_KEYS
        || limit
            .response(RecipeScope.requests(client).getMany(keys))
            .values()
            .contains(Optional.empty());
  }

  /// A wait may outlast many such failures.
  static boolean isTransient(RejectedException failure) {
    return !Thread.currentThread().isInterrupted()
        && (failure instanceof ClusterUnavailableException
            || failure instanceof RateLimitedException
            || failure instanceof CompactedException);
  }
}

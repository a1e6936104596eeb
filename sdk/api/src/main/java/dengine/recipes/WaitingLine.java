package dengine.recipes;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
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
import java.util.stream.Stream;

/// A FIFO queue of processes that wait for the same resource. Each has an [OwnedKey] under a
/// prefix, and those with the lowest create revisions hold the resource. A waiter depends only on
/// the keys directly ahead of its own, one for each place. It reads only those, and wakes only when
/// one of them is deleted.
///
/// @param places the maximum number of concurrent holders
record WaitingLine(Client client, String prefix, Duration ttl, int places) {

  /// How long a place outlives a process that died, unless the application says otherwise.
  static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

  /// Renewals must arrive in time, over a change of the leader if possible.
  private static final Duration SHORTEST_TTL = Duration.ofMillis(500);

  static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  static final Comparator<KeyValue> OLDEST_FIRST =
      Comparator.comparingLong(KeyValue::createRevision).thenComparing(KeyValue::key);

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
      return waits || limit.response(read(all().countOnly())).count() < places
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
          Ahead ahead = ahead(own, limit);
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

  /// The keys directly ahead of a waiter, at most one for each place, as of a revision. While there
  /// are that many, they alone fill all places.
  ///
  /// @param length the number of keys in the whole line
  private record Ahead(long revision, List<Bytes> keys, long length) {}

  private RangeQuery all() {
    return RangeQuery.of(KeyRange.prefix(prefix));
  }

  private CompletableFuture<RangeResult> read(RangeQuery query) {
    return RecipeScope.requests(client).query(query);
  }

  private Ahead ahead(OwnedKey own, TimeLimit limit) throws TimeoutException {
    RangeQuery ownAndNearest =
        all()
            .keysOnly()
            .changed(new RangeQuery.Revisions(0, 0, 0, own.createRevision()))
            .orderBy(RangeQuery.Order.CREATE_REVISION)
            .reversed()
            .limit((int) Math.min(places + 1L, Integer.MAX_VALUE));
    RangeResult found = limit.response(read(ownAndNearest));
    List<KeyValue> line = found.entries().stream().map(Entry::keyValue).toList();
    // Without its key, it would take a turn that nobody else knows about.
    if (line.stream().noneMatch(own::is)) {
      own.gone();
    }
    List<Bytes> keys =
        line.stream().filter(each -> !own.is(each)).limit(places).map(KeyValue::key).toList();
    return new Ahead(found.revision(), keys, found.count());
  }

  /// The first in line, if there is one.
  Optional<KeyValue> first() {
    RangeQuery oldest = all().orderBy(RangeQuery.Order.CREATE_REVISION).limit(1);
    RangeResult found = new TimeLimit(client, TimeLimit.NONE).join(read(oldest));
    return found.entries().stream().findFirst().map(Entry::keyValue);
  }

  /// Waits until a place may be free, the caller's own key is lost, or the time is up.
  private void awaitDeparture(OwnedKey own, Ahead ahead, TimeLimit limit) throws TimeoutException {
    List<CompletableFuture<Watch>> watches = watch(ahead);
    Set<Bytes> nearest = Set.copyOf(ahead.keys);
    CompletableFuture<Object> changed =
        CompletableFuture.anyOf(
            Stream.concat(
                    Stream.of(own.ended),
                    watches.stream().map(watch -> watch.thenCompose(it -> deletion(it, nearest))))
                .toArray(CompletableFuture<?>[]::new));
    try {
      while (!limit.waitFor(changed, ttl.toNanos())) {
        // A watch on a partitioned node stays silent, and this waiter would block the whole line.
        if (limit.left() <= 0 || isAnyMissing(ahead.keys, limit)) {
          return;
        }
      }
      limit.response(changed);
    } finally {
      for (CompletableFuture<Watch> watch : watches) {
        var unused = watch.thenAccept(Watch::close);
      }
    }
  }

  /// Watches of the prefix send every write, including each renewal, to every waiter. With a watch
  /// for each key, a release makes up to `places` waiters start `places` watches each, which is
  /// cheaper once the line is that long.
  private List<CompletableFuture<Watch>> watch(Ahead ahead) {
    AsyncClient requests = RecipeScope.requests(client);
    WatchOptions after = WatchOptions.DEFAULT.from(ahead.revision + 1);
    return (long) places * places <= ahead.length
        ? ahead.keys.stream().map(key -> requests.watch(key, after)).toList()
        : List.of(requests.watchPrefix(Bytes.of(prefix), after));
  }

  private static CompletableFuture<Void> deletion(Watch watch, Set<Bytes> watched) {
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

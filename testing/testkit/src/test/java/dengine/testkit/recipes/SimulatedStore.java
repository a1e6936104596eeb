package dengine.testkit.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.Entry;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.Swap;
import dengine.api.TimeToLive;
import dengine.api.Values;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.api.scope.RecipeScope;
import dengine.api.spi.BufferedWatch;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A linearizable store with expiring keys and watches, behind a network that delays, reorders and
/// loses messages. It stands for a correct cluster; other simulations test the cluster itself.
final class SimulatedStore {

  private static final long DEADLINE = TimeUnit.SECONDS.toNanos(3);
  private static final List<String> WRITES =
      List.of("putIfAbsent", "replace", "compareAndSwap", "delete");

  private final SteppedClock clock;
  private final Random random;
  private final Map<Bytes, KeyValue> keys = new TreeMap<>();
  private final List<WatchEvent.Delete> deletions = new ArrayList<>();
  private final List<Watcher> watchers = new ArrayList<>();
  private long revision;

  /// Whether messages take less than a millisecond.
  boolean hasFastNetwork;

  /// The number of entries that queries have returned, plus the messages of all watches.
  long sent;

  SimulatedStore(SteppedClock clock, Random random) {
    this.clock = clock;
    this.random = random;
  }

  long revision() {
    return revision;
  }

  boolean isUnused() {
    return keys.isEmpty() && watchers.isEmpty();
  }

  /// A client with the asynchronous calls that locks and counters use.
  Client connect(SimulatedProcess process) {
    RecipeScope scope = new RecipeScope(process);
    Object async =
        proxy(
            RecipeScope.Owner.class,
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "recipes" -> scope;
                  case "forLibrary" -> self;
                  default -> send(process, method.getName(), arguments);
                });
    return proxy(
        Client.class,
        (self, method, arguments) -> {
          if (method.getName().equals("close")) {
            scope.close();
          }
          return async;
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }

  private long arrival() {
    if (hasFastNetwork) {
      return clock.now() + random.nextLong(200_000, 500_000);
    }
    int maxMillis = random.nextInt(30) == 0 ? 800 : 10;
    return clock.now() + TimeUnit.MILLISECONDS.toNanos(1 + random.nextInt(maxMillis));
  }

  private CompletableFuture<Object> send(SimulatedProcess from, String method, Object[] arguments) {
    if (clock.now() < from.requestsDeniedUntil) {
      return CompletableFuture.failedFuture(
          new PermissionDeniedException("the user may not write"));
    }
    CompletableFuture<Object> response = new CompletableFuture<>();
    clock.at(
        arrival(),
        () -> {
          if (clock.now() >= from.requestsLostUntil) {
            Object result = execute(from, method, arguments);
            boolean lost = clock.now() < from.responsesLostUntil;
            from.at(
                Math.max(arrival(), from.responsesDelayedUntil),
                () -> {
                  if ((lost || !response.complete(result)) && result instanceof BufferedWatch it) {
                    it.close();
                  }
                });
          }
        });
    from.at(
        clock.now() + DEADLINE,
        () -> {
          if (!response.isDone()) {
            response.completeExceptionally(
                WRITES.contains(method)
                    ? new OutcomeUnknownException("no response")
                    : new ClusterUnavailableException("no response"));
          }
        });
    return response;
  }

  private Object execute(SimulatedProcess from, String method, Object[] with) {
    return switch (method) {
      case "putIfAbsent" ->
          swap((Bytes) with[0], Optional.empty(), (Bytes) with[1], (Duration) with[2]);
      case "replace" ->
          swap((Bytes) with[0], Optional.of(with[1]), (Bytes) with[2], (Duration) with[3]);
      case "compareAndSwap" ->
          swap((Bytes) with[0], (Optional<?>) with[1], (Bytes) with[2], TimeToLive.LONGEST);
      case "delete" -> delete((Bytes) with[0]);
      case "get" -> get(with[0]);
      case "getMany" -> new Values(revision, ((List<?>) with[0]).stream().map(this::get).toList());
      case "query" -> query((RangeQuery) with[0]);
      case "watch", "watchPrefix" ->
          new Watcher(
                  from,
                  (Bytes) with[0],
                  with.length == 1 ? revision + 1 : ((WatchOptions) with[1]).fromRevision())
              .start();
      default -> throw new UnsupportedOperationException(method);
    };
  }

  private Optional<KeyValue> get(Object key) {
    return Optional.ofNullable(keys.get((Bytes) key));
  }

  private RangeResult query(RangeQuery query) {
    List<KeyValue> all =
        keys.values().stream().filter(it -> query.keys().contains(it.key())).toList();
    int sign = query.descending() ? -1 : 1;
    List<Entry> entries =
        all.stream()
            .filter(it -> query.changed().include(it.createRevision(), it.modRevision()))
            .sorted(Comparator.comparingLong(it -> sign * it.createRevision()))
            .limit(query.limit())
            .map(it -> new Entry(it, 0))
            .toList();
    sent += entries.size();
    return new RangeResult(revision, entries, all.size(), false);
  }

  private Swap swap(Bytes key, Optional<?> expected, Bytes value, Duration ttl) {
    revision++;
    if (!get(key).map(KeyValue::value).equals(expected)) {
      return new Swap(false, revision);
    }
    long created = get(key).map(KeyValue::createRevision).orElse(revision);
    KeyValue written = new KeyValue(key, value, created, revision, 1);
    keys.put(key, written);
    sent += watchers.stream().filter(watcher -> key.startsWith(watcher.prefix)).count();
    clock.at(
        clock.now() + ttl.toNanos(),
        () -> get(key).filter(written::equals).ifPresent(expired -> delete(key)));
    return new Swap(true, revision);
  }

  private long delete(Bytes key) {
    revision++;
    if (keys.remove(key) != null) {
      WatchEvent.Delete event = new WatchEvent.Delete(revision, key, Optional.empty(), false);
      deletions.add(event);
      watchers.forEach(watcher -> watcher.deliver(event));
    }
    return revision;
  }

  /// Reports deletions only; other writes are merely counted. A partition silences it permanently.
  private final class Watcher implements BufferedWatch.Source {

    private final SimulatedProcess process;
    private final Bytes prefix;
    private final long from;
    private final BufferedWatch watch;
    private boolean silent;

    Watcher(SimulatedProcess process, Bytes prefix, long from) {
      this.process = process;
      this.prefix = prefix;
      this.from = from;
      this.watch = new BufferedWatch(from - 1, 1000, Long.MAX_VALUE, process::startCallback, this);
    }

    BufferedWatch start() {
      sent++;
      watchers.add(this);
      deletions.forEach(this::deliver);
      return watch;
    }

    void deliver(WatchEvent.Delete event) {
      silent |= clock.now() < process.responsesLostUntil;
      if (!silent && event.revision() >= from && event.key().startsWith(prefix)) {
        sent++;
        process.at(clock.now() + TimeUnit.MILLISECONDS.toNanos(2), () -> watch.offer(event));
      }
    }

    @Override
    public void hasRoom() {}

    @Override
    public void closed() {
      watchers.remove(this);
    }
  }
}

package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.NotLeaderException;
import dengine.api.Page;
import dengine.api.RateLimitedException;
import dengine.api.RejectedException;
import dengine.api.TimeToLive;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Programs that wait for the same thing, in the order in which they came: each has an [OwnedKey]
/// below a prefix, and those with the lowest create revisions have their turn. Who waits for a
/// single place watches the key right before its own, so that one program wakes when a place is
/// free.
///
/// @param places how many may have their turn at a time
record WaitingLine(Client client, String prefix, Duration ttl, int places) {

  /// How long a place outlives a process that died, unless the application says otherwise.
  static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

  /// Renewals must arrive in time, over a change of the leader if possible.
  private static final Duration SHORTEST_TTL = Duration.ofMillis(500);

  private static final long FOREVER = Long.MAX_VALUE;
  private static final Duration PAUSE = Duration.ofMillis(200);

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
    return enter(value, FOREVER).orElseThrow();
  }

  /// Waits for its turn for a limited time; not at all if that is zero.
  Optional<OwnedKey> enter(Bytes value, Duration timeout) {
    if (timeout.isZero() || timeout.isNegative()) {
      // Who would have to wait writes nothing.
      return ahead(FOREVER).keys.size() < places ? enter(value, 0) : Optional.empty();
    }
    boolean forever = timeout.compareTo(Duration.ofNanos(FOREVER)) >= 0;
    return enter(value, forever ? FOREVER : timeout.toNanos());
  }

  private Optional<OwnedKey> enter(Bytes value, long timeoutNanos) {
    long begin = System.nanoTime();
    OwnedKey own = join(value);
    boolean hasTurn = false;
    try {
      for (; ; ) {
        if (!own.isOwned()) {
          own.giveUp();
          own = joinAgain(value).orElse(own);
        }
        Optional<Ahead> ahead = own.isOwned() ? lookAhead(own) : Optional.empty();
        hasTurn = ahead.isPresent() && ahead.get().keys.size() < places && own.isOwned();
        if (hasTurn) {
          return Optional.of(own);
        }
        long left = timeoutNanos == FOREVER ? FOREVER : timeoutNanos - (System.nanoTime() - begin);
        if (left <= 0) {
          return Optional.empty();
        }
        await(own, ahead, left);
      }
    } finally {
      if (!hasTurn) {
        own.giveUp();
      }
    }
  }

  private OwnedKey join(Bytes value) {
    return OwnedKey.create(client, Bytes.of(prefix + UUID.randomUUID()), value, ttl);
  }

  /// At the end: the others could not know that this one still waits. Empty if it has to be later.
  private Optional<OwnedKey> joinAgain(Bytes value) {
    try {
      return Optional.of(join(value));
    } catch (RejectedException failure) {
      refuseIfLasting(failure);
      return Optional.empty();
    }
  }

  /// Who came first, oldest first, as of a revision.
  private record Ahead(long revision, List<KeyValue> keys) {}

  /// Empty if the cluster cannot say now. The wait goes on: it may outlast many failures.
  private Optional<Ahead> lookAhead(OwnedKey own) {
    try {
      Ahead line = ahead(own.createRevision() + 1);
      // Without its key it would take a turn that nobody else knows of.
      if (line.keys.stream().noneMatch(own::is)) {
        own.gone();
      }
      return Optional.of(
          new Ahead(line.revision, line.keys.stream().filter(key -> !own.is(key)).toList()));
    } catch (RejectedException failure) {
      refuseIfLasting(failure);
      return Optional.empty();
    }
  }

  private Ahead ahead(long createRevision) {
    List<Page> pages = new ArrayList<>();
    Pages.forEach(client, Bytes.of(prefix), pages::add);
    List<KeyValue> before =
        pages.stream()
            .flatMap(page -> page.entries().stream())
            .filter(each -> each.createRevision() < createRevision)
            .sorted(Comparator.comparingLong(KeyValue::createRevision))
            .toList();
    return new Ahead(pages.get(0).revision(), before);
  }

  /// The first in line, if there is one.
  Optional<KeyValue> first() {
    return ahead(FOREVER).keys.stream().findFirst();
  }

  private void await(OwnedKey own, Optional<Ahead> ahead, long nanos) {
    long end = System.nanoTime() + Math.min(nanos, TimeUnit.HOURS.toNanos(1));
    if (ahead.isEmpty() || ahead.get().keys.isEmpty()) {
      pause(Math.min(nanos, PAUSE.toNanos()));
      return;
    }
    WatchOptions after = WatchOptions.DEFAULT.from(ahead.get().revision + 1);
    List<KeyValue> keys = ahead.get().keys;
    // As long as those right before it are there, they alone fill all places.
    Set<Bytes> nearest =
        keys.stream()
            .skip(Math.max(0, keys.size() - places))
            .map(KeyValue::key)
            .collect(Collectors.toSet());
    try (Watch watch =
        places == 1
            ? client.watch(keys.get(keys.size() - 1).key(), after)
            : client.watchPrefix(Bytes.of(prefix), after)) {
      boolean over = false;
      while (!over && own.isOwned() && System.nanoTime() < end) {
        long slice = Math.min(ttl.toNanos() / 4, end - System.nanoTime());
        over =
            watch
                .poll(Duration.ofNanos(Math.max(1, slice)))
                .filter(
                    e ->
                        (e instanceof WatchEvent.Delete gone && nearest.contains(gone.key()))
                            || e instanceof WatchEvent.Canceled)
                .isPresent();
      }
    } catch (ClosedException ended) {
      pause(Math.min(nanos, PAUSE.toNanos())); // the next look finds out why
    } catch (RejectedException failure) {
      refuseIfLasting(failure);
      pause(Math.min(nanos, PAUSE.toNanos()));
    }
  }

  private static void refuseIfLasting(RejectedException failure) {
    boolean passes =
        failure instanceof ClusterUnavailableException
            || failure instanceof RateLimitedException
            || failure instanceof CompactedException;
    if (!passes
        || Thread.currentThread().isInterrupted()
        || failure instanceof NotLeaderException) {
      throw failure;
    }
  }

  private static void pause(long nanos) {
    try {
      TimeUnit.NANOSECONDS.sleep(nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClusterUnavailableException("interrupted while waiting", e);
    }
  }
}

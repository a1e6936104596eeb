package dengine.etcd.lock;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeQuery.Revisions;
import dengine.api.ReadPolicy;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.etcd.call.EtcdErrors;
import dengine.etcd.call.LeaseIds;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/// The wait queue of a lock or election, compatible with the one in etcd's client libraries. Each
/// candidate has a key `name/lease` under one prefix, and the oldest key wins. A candidate waits
/// for the key right before its own, so that only one wakes at a time.
///
/// @param client with the rights of the caller. Its calls may block
public record WaitingKeys(Client client) {

  /// As of etcd for callers that bring no lease.
  private static final Duration SESSION = Duration.ofSeconds(60);

  /// The key of a candidate.
  ///
  /// @param created grows from each holder to the next
  public record Place(Bytes key, long created, long lease) {}

  /// Makes the caller's key, or finds the one that it has already.
  public Place enter(Bytes name, long lease, Bytes value) {
    long own = lease == 0 ? client.leases().grant(SESSION).id() : lease;
    Bytes key = below(name, Long.toString(own, 16));
    Duration ttl = TimeToLive.of(LeaseIds.stored(own));
    Transaction enter =
        Transaction.when(Condition.absent(key))
            .then(Operation.put(key, value, ttl))
            .otherwise(Operation.get(key));
    for (; ; ) {
      TransactionResult result = client.commit(enter);
      if (result.succeeded()) {
        return new Place(key, result.revision(), own);
      }
      KeyValue present = result.found().getFirst().orElseThrow();
      Place place = new Place(key, present.createRevision(), own);
      // The key may be gone by now, and a plain put would create one that nobody owns.
      Transaction update = Transaction.when(isHeld(place)).then(Operation.put(key, value, ttl));
      if (present.value().equals(value) || client.commit(update).succeeded()) {
        return place;
      }
    }
  }

  private static Condition isHeld(Place place) {
    return Condition.createRevision(place.key, Condition.Comparison.EQUAL, place.created);
  }

  /// The name, which may be any bytes, a slash, and more.
  static Bytes below(Bytes name, String more) {
    byte[] end = ("/" + more).getBytes(StandardCharsets.UTF_8);
    byte[] all = Arrays.copyOf(name.unsafeArray(), name.length() + end.length);
    System.arraycopy(end, 0, all, name.length(), end.length);
    return Bytes.wrap(all);
  }

  /// Waits until all older keys are gone. A caller that gives up leaves the queue, so that nobody
  /// waits for it.
  ///
  /// @throws io.grpc.StatusRuntimeException if the caller's own key goes first
  public void awaitTurn(Bytes name, Place place) {
    try {
      await(name, place);
    } catch (RuntimeException givenUp) {
      // This thread was interrupted, and cannot wait for it.
      var unused =
          client.async().commit(Transaction.when(isHeld(place)).then(Operation.delete(place.key)));
      throw givenUp;
    }
  }

  private void await(Bytes name, Place place) {
    RangeQuery older =
        RangeQuery.of(KeyRange.prefix(below(name, "")))
            .changed(new Revisions(0, 0, 0, place.created - 1))
            .orderBy(Order.CREATE_REVISION)
            .reversed()
            .keysOnly()
            .limit(1);
    for (; ; ) {
      List<Entry> before = client.query(older).entries();
      if (before.isEmpty()) {
        break;
      }
      awaitEnd(before.getFirst().keyValue());
    }
    // A key of this name that was made anew stands at the end of the queue.
    if (client.get(place.key).filter(own -> own.createRevision() == place.created).isEmpty()) {
      throw EtcdErrors.error(Status.UNKNOWN, "mutex: session is expired");
    }
  }

  private void awaitEnd(KeyValue key) {
    try (Watch watch = client.watch(key.key(), WatchOptions.DEFAULT)) {
      // It may have gone before the watch began. The watch is on this node, so a local read is
      // enough. The caller's next query is linearizable, and decides who holds the lock.
      boolean gone =
          client
              .get(key.key(), ReadPolicy.EVENTUAL)
              .filter(now -> now.createRevision() == key.createRevision())
              .isEmpty();
      while (!gone) {
        gone = !(watch.next() instanceof WatchEvent.Put);
      }
    }
  }
}

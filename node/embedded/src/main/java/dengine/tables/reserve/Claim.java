package dengine.tables.reserve;

import dengine.api.Bytes;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.api.expiry.Expiry;
import dengine.kv.KeyValueStore;
import dengine.kv.command.Action;
import dengine.kv.command.LogCommand;
import dengine.kv.command.TransactionCodec;
import dengine.kv.command.WriteId;
import dengine.kv.dedup.DeduplicationCache;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.lease.LeaseTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What one command needs from the [LockReserve].
final class Claim {
  /// The largest key with its value that can stand for a lock.
  private static final int MAX_RECORD_BYTES = 4 << 10;

  /// What either store adds to a key, at most.
  static final int RECORD_OVERHEAD = 100;

  /// The recipes whose keys have a time to live in place of a lease.
  private static final List<String> LOCKS =
      List.of("/locks/", "/elections/", "/semaphores/", "/services/", "/shedlock/");

  /// The recipes whose keys do not expire.
  private static final List<String> LASTING = List.of("/barriers/", "/counters/");

  /// Something that takes space for as long as it is stored.
  sealed interface Item {
    boolean isIn(KeyValueStore store);
  }

  private record Key(Bytes key) implements Item {
    @Override
    public boolean isIn(KeyValueStore store) {
      return store.value(key) != null;
    }
  }

  private record Lease(long id) implements Item {
    @Override
    public boolean isIn(KeyValueStore store) {
      return store.leaseTimes(id).isPresent();
    }
  }

  /// The size of each item after the command.
  final Map<Item, Long> items = new HashMap<>();

  /// Whether it has keys that may be ordinary data, such as the entries of a cache.
  boolean mayBeData;

  private final KeyValueStore store;

  private Claim(KeyValueStore store) {
    this.store = store;
  }

  /// Empty if the command adds anything that the reserve is not meant for.
  static Optional<Claim> of(byte[] entry, KeyValueStore store) {
    LogCommand command = LogCommand.parse(entry);
    Claim claim = new Claim(store);
    WriteId id = command.writeId();
    if (id != null) {
      long session = DeduplicationCache.bytesFor(id.number() - id.acknowledged());
      claim.items.put(new Lease(id.session()), LeaseTable.LEASE_BYTES + session);
    }
    boolean onlySessionGrows = id != null && store.growth(command.body()) <= 0;
    return onlySessionGrows || claim.addAction(command.action())
        ? Optional.of(claim)
        : Optional.empty();
  }

  private boolean addAction(Action action) {
    return switch (action) {
      case Action.WriteKey(EncodedCommand put) -> addKey(put.key(), put.valueLength, put.expiry);
      case Action.Commit(Transaction transaction) -> addTransaction(transaction);
      case Action.Lease(LeaseRequest request) -> {
        if (request instanceof LeaseRequest.Grant grant) {
          items.put(new Lease(grant.id()), (long) LeaseTable.LEASE_BYTES);
        }
        yield true;
      }
      case Action.Compact unused -> false;
      case Action.ChangeRows unused -> false;
      case Action.Malformed unused -> false;
    };
  }

  private boolean addTransaction(Transaction transaction) {
    return transaction.operations().stream().allMatch(this::addOperation)
        && transaction.alternatives().stream().allMatch(this::addOperation);
  }

  private boolean addOperation(Operation operation) {
    return switch (operation) {
      case Operation.Put put ->
          addKey(put.key(), put.value().length(), TransactionCodec.expiry(put.ttl()));
      case Operation.Touch touch -> {
        byte[] value = store.value(touch.key());
        yield value == null
            || addKey(touch.key(), value.length, TransactionCodec.expiry(touch.ttl()));
      }
      case Operation.Nested nested -> addTransaction(nested.transaction());
      case Operation.Get unused -> true;
      case Operation.Query unused -> true;
      case Operation.Delete unused -> true;
      case Operation.DeleteRange unused -> true;
    };
  }

  private boolean addKey(Bytes key, int valueLength, Expiry expiry) {
    boolean keepsExpiry = expiry instanceof Expiry.Keep && store.timeLeft(key) > 0;
    boolean isLock =
        keepsExpiry
            || expiry instanceof Expiry.WithLease
            || (expiry instanceof Expiry.After && hasPrefix(key, LOCKS));
    mayBeData |= !isLock;
    long bytes = (long) key.length() + valueLength;
    items.merge(
        new Key(key), bytes + RECORD_OVERHEAD + LeaseTable.bytesOf(key.length()), Math::max);
    return bytes <= MAX_RECORD_BYTES
        && (isLock || expiry instanceof Expiry.After || hasPrefix(key, LASTING));
  }

  private static boolean hasPrefix(Bytes key, List<String> prefixes) {
    return prefixes.stream().map(Bytes::of).anyMatch(key::startsWith);
  }
}

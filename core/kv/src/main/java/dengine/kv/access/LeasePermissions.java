package dengine.kv.access;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.expiry.Expiry;
import dengine.kv.KeyValueStore;
import dengine.kv.MalformedCommandException;
import dengine.kv.TransactionCommand;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.lease.LeaseCommand;
import dengine.kv.lease.NumberedCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides who may use a key lease. Attaching a key to a lease, renewing it and revoking it require
/// write permission for all keys that it already has. Otherwise a user could remove another user's
/// keys, or attach a key that stops that user from renewing the lease.
public final class LeasePermissions {

  private LeasePermissions() {}

  /// The leases that a command renews, or may attach a key to. Both branches of a transaction
  /// count. A malformed command has none, and the store rejects it.
  ///
  /// @param command without its caller
  static List<Long> usedBy(byte[] command) {
    byte[] plain = NumberedCommand.plain(command);
    try {
      if (TransactionCommand.is(plain)) {
        return usedBy(TransactionCommand.decode(plain).transaction()).distinct().toList();
      }
      if (LeaseCommand.is(plain)) {
        return LeaseCommand.decode(plain).request() instanceof LeaseRequest.Renew renew
            ? renew.ids()
            : List.of();
      }
    } catch (MalformedCommandException malformed) {
      return List.of();
    }
    EncodedCommand write = new EncodedCommand();
    return write.parse(plain) == null && write.expiry instanceof Expiry.WithLease(long lease)
        ? List.of(lease)
        : List.of();
  }

  private static Stream<Long> usedBy(Transaction transaction) {
    return Stream.concat(transaction.operations().stream(), transaction.alternatives().stream())
        .flatMap(
            operation ->
                switch (operation) {
                  case Operation.Put put -> leaseIn(put.ttl());
                  case Operation.Touch touch -> leaseIn(touch.ttl());
                  case Operation.Nested(Transaction nested) -> usedBy(nested);
                  case Operation.Get unused -> Stream.empty();
                  case Operation.Query unused -> Stream.empty();
                  case Operation.Delete unused -> Stream.empty();
                  case Operation.DeleteRange unused -> Stream.empty();
                });
  }

  private static Stream<Long> leaseIn(Optional<Duration> ttl) {
    return Expiry.decode(ttl.map(TimeToLive::millis).orElse(0L))
            instanceof Expiry.WithLease(long lease)
        ? Stream.of(lease)
        : Stream.empty();
  }

  /// The permission that the caller lacks to use these leases, for [AccessRules#refusal]. It names
  /// a key only if the caller may read it.
  public static Optional<String> forbidden(
      KeyValueStore store, AccessRules rules, Caller caller, List<Long> leases) {
    if (leases.isEmpty() || rules.isAdministrator(caller)) {
      return Optional.empty();
    }
    if (!rules.knows(caller)) {
      return Optional.of("use leases");
    }
    return leases.stream()
        .flatMap(lease -> firstUnwritableKey(store, rules, caller, lease).stream())
        .findFirst()
        .map(
            key ->
                rules.mayRead(caller, key)
                    ? "write " + key + ", which is attached to the lease"
                    : "write all keys that are attached to the lease");
  }

  /// Skips a whole permission at a time. Checking every key would take quadratic time to fill a
  /// lease.
  private static Optional<Bytes> firstUnwritableKey(
      KeyValueStore store, AccessRules rules, Caller caller, long lease) {
    Optional<Bytes> key = store.firstKeyOfLease(lease, Bytes.EMPTY);
    while (key.isPresent()) {
      Optional<KeyRange> writable = rules.writableRange(caller, key.get());
      if (writable.isEmpty()) {
        break;
      }
      key = writable.get().to().flatMap(end -> store.firstKeyOfLease(lease, end));
    }
    return key;
  }
}

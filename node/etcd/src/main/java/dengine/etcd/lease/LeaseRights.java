package dengine.etcd.lease;

import dengine.etcd.call.LeaseIds;
import dengine.kv.KeyValueStore;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.proto.etcd.TxnRequest;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Checks lease permissions. As in etcd, renewing a lease or attaching a key requires write access
/// to all its keys. Otherwise, another user's key could stop the owner from renewing or revoking
/// it.
public record LeaseRights(KeyValueStore store, Supplier<AccessRules> rules) {

  /// Checks that the caller may use a lease.
  ///
  /// @throws dengine.api.PermissionDeniedException if the caller may not
  public void check(Caller who, long lease) {
    AccessRules now = rules.get();
    if (lease == 0 || now.isAdministrator(who)) {
      return;
    }
    if (!now.knows(who)
        || !store.lease(LeaseIds.stored(lease)).stream()
            .flatMap(found -> found.keys().stream())
            .allMatch(key -> now.mayWrite(who, key))) {
      throw now.refusal(who, "use this lease");
    }
  }

  /// The same for all leases of a transaction.
  public void check(Caller who, TxnRequest request) {
    if (!rules.get().isAdministrator(who)) {
      leases(request).distinct().forEach(lease -> check(who, lease));
    }
  }

  private static LongStream leases(TxnRequest request) {
    return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
        .flatMapToLong(
            one ->
                one.hasRequestTxn()
                    ? leases(one.getRequestTxn())
                    : LongStream.of(one.getRequestPut().getLease()));
  }
}

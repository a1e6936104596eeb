package dengine.embedded.request;

import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.ReadPolicy;
import dengine.engine.spi.Clock;
import dengine.kv.access.AccessRules;
import dengine.kv.access.RulesCodec;
import dengine.kv.request.RequestContext;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// The cluster's access rules. A change is a compare-and-swap of all rules, so it is never computed
/// from rules that another administrator has changed in the meantime.
///
/// @param context of the caller who changes the rules
record ReplicatedRules(StoreService service, RequestContext context) implements RulesEditor {

  /// The space reserved in a command for everything except the old and the new rules.
  private static final int OVERHEAD_BYTES = 1024;

  /// A linearizable read.
  @Override
  public AccessRules read() {
    return decode(readStored());
  }

  private Optional<byte[]> readStored() {
    Supplier<Optional<byte[]>> lookup =
        () -> Optional.ofNullable(service.store().value(AccessRules.KEY));
    return service.reads().call(ReadPolicy.LINEARIZABLE, lookup, context.atLeast(0));
  }

  private AccessRules decode(Optional<byte[]> stored) {
    return stored.map(service.store()::decodeRules).orElse(AccessRules.NONE);
  }

  @Override
  public void change(UnaryOperator<AccessRules> change) {
    service
        .ruleChanges()
        .run(context.deadline(), left -> withDeadline(left).retryUntilChanged(change));
  }

  private ReplicatedRules withDeadline(Duration deadline) {
    return new ReplicatedRules(service, context.withDeadline(deadline));
  }

  private void retryUntilChanged(UnaryOperator<AccessRules> change) {
    Clock clock = service.node().clock();
    long start = clock.nanoTime();
    while (!tryChange(change)) {
      if (clock.nanoTime() - start > context.deadline().toNanos()) {
        throw new ClusterUnavailableException(
            "users and roles were changed by others on every attempt for "
                + context.deadline().toMillis()
                + " ms; this change was not made, so retry it");
      }
    }
  }

  /// Returns false if the rules changed between the read and the swap.
  private boolean tryChange(UnaryOperator<AccessRules> change) {
    Optional<byte[]> stored = readStored();
    AccessRules before = decode(stored);
    AccessRules after = change.apply(before);
    if (after.equals(before)) {
      return true;
    }
    byte[] encoded = RulesCodec.encode(after);
    checkSize(stored.map(bytes -> bytes.length).orElse(0), encoded.length);
    return service.writes().swapRules(stored.map(Bytes::wrap), Bytes.wrap(encoded), context);
  }

  /// A command holds both the old and the new rules. Rules may only grow to half of it, so that
  /// there is always space for the next change, which may be the removal of a user.
  private void checkSize(int oldBytes, int newBytes) {
    int capacity = service.node().maxCommandBytes() - OVERHEAD_BYTES;
    if (oldBytes + newBytes > capacity || (newBytes > oldBytes && newBytes > capacity / 2)) {
      // Rules from before this limit, or from when it was higher, may be too large even to shrink.
      String remove = oldBytes > capacity / 2 ? "" : "remove unused roles or permissions, or ";
      throw new InvalidRequestException(
          "bytes of all users and roles",
          newBytes,
          "0 to %d; %sraise limits.max_request_size on all nodes".formatted(capacity / 2, remove));
    }
  }
}

package dengine.etcd.lock;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeQuery.Revisions;
import dengine.api.Transaction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// A call's place in the queue of a lock or election, compatible with the queue in etcd's client
/// libraries. Each lease has a key `name/lease`, and the oldest key holds the lock.
///
/// All calls with the same lease share that key, on any node. Each of them writes it first, so the
/// key's mod revision identifies the latest call.
///
/// @param created the key's create revision, which increases from each holder to the next
/// @param written the revision at which this call wrote the key
record Place(Bytes name, long lease, long created, long written) {

  /// The keys of all candidates.
  static KeyRange queue(Bytes name) {
    return KeyRange.prefix(below(name, ""));
  }

  static Bytes key(Bytes name, long lease) {
    return below(name, Long.toString(lease, 16));
  }

  Bytes key() {
    return key(name, lease);
  }

  /// The name may be any bytes.
  private static Bytes below(Bytes name, String suffix) {
    byte[] end = ("/" + suffix).getBytes(StandardCharsets.UTF_8);
    byte[] all = Arrays.copyOf(name.unsafeArray(), name.length() + end.length);
    System.arraycopy(end, 0, all, name.length(), end.length);
    return Bytes.wrap(all);
  }

  /// Finds the key directly ahead of this one.
  RangeQuery predecessor() {
    return RangeQuery.of(queue(name))
        .changed(new Revisions(0, 0, 0, created - 1))
        .orderBy(Order.CREATE_REVISION)
        .reversed()
        .keysOnly()
        .limit(1);
  }

  /// Deletes the key after this call has failed, unless another call may have been granted it. The
  /// transaction is safe however late and however often it is applied:
  ///
  /// - A later call has changed the mod revision, and cleans up for itself.
  /// - An earlier call exists only if this one did not create the key. It cannot have been granted
  ///   the key while an older key remains, so only then is the key deleted.
  Transaction cleanup() {
    Operation delete = Operation.delete(key());
    Condition isFirst =
        Condition.all(
            queue(name), Condition.createRevision(key(), Comparison.GREATER, created - 1));
    return Transaction.when(Condition.modRevision(key(), Comparison.EQUAL, written))
        .then(
            written == created
                ? delete
                : new Operation.Nested(Transaction.when(isFirst).otherwise(delete)));
  }
}

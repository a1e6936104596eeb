package dengine.kv.quota;

import static dengine.kv.command.TransactionCodec.expiry;

import dengine.api.Bytes;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.api.expiry.Expiry;
import dengine.kv.command.Action;
import dengine.kv.command.LogCommand;
import dengine.kv.command.WriteId;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.lease.LeaseTable;
import dengine.kv.rows.RowBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Estimates, for the quota, how much a command adds to a store's records, leases and sessions.
/// Deletes always count as 0, so that they work when the store is full.
///
/// Thread-safe.
public final class Growth {

  /// What the estimate needs to know about a store.
  public interface Records {

    /// The current record of a key; null if there is none.
    @Nullable Existing find(Bytes key);

    /// The size of a record in bytes.
    long bytes(int keyLength, int valueLength, boolean hasDeadline);

    /// Bytes that a new key adds to the indexes.
    int indexBytes();

    /// The store's leases and sessions.
    LeaseTable leases();

    /// Whether the limit is currently the memory for leases and sessions, to which a smaller record
    /// gives nothing back.
    default boolean isLimitedByLeases() {
      return false;
    }
  }

  /// A stored record.
  ///
  /// @param deadline see [StoredDeadline]
  public record Existing(int valueLength, long deadline) {}

  private enum Credit {
    /// Every put counts as a new key, which saves looking it up.
    NONE,
    /// An existing key is already in the indexes, but its old record stays.
    KEY,
    /// The old record is freed.
    RECORD
  }

  private final Records records;

  public Growth(Records records) {
    this.records = records;
  }

  /// See [dengine.engine.spi.StateMachine#growth].
  ///
  /// @param frees whether replaced records count as freed
  public long net(byte[] command, boolean frees) {
    return of(LogCommand.parse(command), frees ? Credit.RECORD : Credit.KEY);
  }

  /// See [dengine.engine.spi.StateMachine#bytesWritten].
  public long written(byte[] command) {
    return of(LogCommand.parse(command), Credit.NONE);
  }

  private long of(LogCommand command, Credit credit) {
    long own = ofBody(command, credit);
    WriteId id = command.writeId();
    long session =
        id == null
            ? 0
            : records.leases().growthOfSession(id.session(), id.number() - id.acknowledged());
    if (session == 0) {
      return own;
    }
    long written = credit == Credit.NONE ? own : ofBody(command, Credit.NONE);
    if (written == 0) {
      return own;
    }
    return (own < 0 && records.isLimitedByLeases() ? 0 : own) + session;
  }

  private long ofBody(LogCommand command, Credit credit) {
    int keyLength = command.keyLengthOfPlainPut();
    if (keyLength > 0 && credit == Credit.NONE) {
      int valueLength = command.bodyLength() - EncodedCommand.PLAIN_PUT_BYTES - keyLength;
      return ofPut(keyLength, valueLength, Expiry.NEVER, null, credit);
    }
    return switch (command.action()) {
      case Action.WriteKey(EncodedCommand write) ->
          write.kind == EncodedCommand.DELETE ? 0 : ofPut(write, credit);
      case Action.Commit(Transaction transaction) -> of(transaction, credit);
      case Action.Lease(LeaseRequest request) ->
          request instanceof LeaseRequest.Grant ? LeaseTable.LEASE_BYTES : 0;
      case Action.Compact unused -> 0;
      // A service's runner checks the quota for each command, so that one cannot fail its batch.
      case Action.ChangeRows(RowBatch batch) -> credit == Credit.NONE ? batch.writtenBytes() : 0;
      case Action.Malformed unused -> 0;
    };
  }

  private long of(Transaction transaction, Credit credit) {
    return Math.max(of(transaction.operations(), credit), of(transaction.alternatives(), credit));
  }

  private long of(List<Operation> operations, Credit credit) {
    long total = 0;
    for (Operation operation : operations) {
      long growth =
          switch (operation) {
            case Operation.Put put -> {
              Existing old = credit == Credit.NONE ? null : records.find(put.key());
              yield ofPut(put.key().length(), put.value().length(), expiry(put.ttl()), old, credit);
            }
            case Operation.Touch touch -> ofTouch(touch, credit);
            case Operation.Nested nested -> of(nested.transaction(), credit);
            case Operation.Get unused -> 0;
            case Operation.Query unused -> 0;
            case Operation.Delete unused -> 0;
            case Operation.DeleteRange unused -> 0;
          };
      // No credit for a key that shrinks: transactions in flight could all claim the same bytes.
      total += Math.max(0, growth);
    }
    return total;
  }

  /// A touch writes a new record with a copy of the current value.
  private long ofTouch(Operation.Touch touch, Credit credit) {
    Existing old = records.find(touch.key());
    return old == null
        ? 0
        : ofPut(touch.key().length(), old.valueLength(), expiry(touch.ttl()), old, credit);
  }

  private long ofPut(EncodedCommand put, Credit credit) {
    Existing old = credit == Credit.NONE ? null : records.find(put.key());
    return ofPut(put.keyLength, put.valueLength, put.expiry, old, credit);
  }

  private long ofPut(
      int keyLength, int valueLength, Expiry expiry, @Nullable Existing old, Credit credit) {
    long before = old == null ? StoredDeadline.NONE : old.deadline();
    boolean hadDeadline = before != StoredDeadline.NONE;
    boolean hasDeadline =
        expiry instanceof Expiry.Keep
            ? old == null || hadDeadline
            : !(expiry instanceof Expiry.Never);
    long growth = records.bytes(keyLength, valueLength, hasDeadline);
    if (old == null) {
      growth += records.indexBytes();
    } else if (credit == Credit.RECORD) {
      growth -= records.bytes(keyLength, old.valueLength(), hadDeadline);
    }
    // A smaller value does not make up for a lease: with RocksDB, only leases take heap.
    return expiry instanceof Expiry.WithLease && !StoredDeadline.isLease(before)
        ? Math.max(0, growth) + LeaseTable.bytesOf(keyLength)
        : growth;
  }
}

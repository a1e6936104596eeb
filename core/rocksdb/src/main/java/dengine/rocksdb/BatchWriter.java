package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.NotFoundException;
import dengine.api.Swap;
import dengine.api.expiry.Expiry;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.StateMachine.Batch;
import dengine.kv.BatchWork;
import dengine.kv.Command;
import dengine.kv.CompactCommand;
import dengine.kv.DistinctDeadlines;
import dengine.kv.ExpiryBudget;
import dengine.kv.MalformedCommandException;
import dengine.kv.RangeCollector;
import dengine.kv.RecordVisitor;
import dengine.kv.TransactionCommand;
import dengine.kv.VersionHistory;
import dengine.kv.encoding.RecordSum;
import dengine.kv.lease.LeaseCommand;
import dengine.kv.lease.LeaseTable;
import dengine.kv.lease.NumberedCommand;
import dengine.kv.lease.StoredDeadline;
import dengine.kv.watch.ChangeRecorder;
import dengine.rocksdb.DeadlineIndex.Cursor;
import dengine.rocksdb.DeadlineIndex.Due;
import dengine.rocksdb.DeadlineIndex.ExpiringKey;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;

/// Applies the commands of one batch: collects the changes in memory, then writes them together
/// with the new [AppliedPosition] in one write. For one batch, on the writer thread.
final class BatchWriter {

  /// The record of a key as the next command of the batch finds it.
  ///
  /// @param deadline cluster time at which the record expires, 0 for never
  /// @param stored header and value
  private record Found(long create, long mod, long version, long deadline, byte[] stored) {

    Due due() {
      return new Due(deadline, mod);
    }
  }

  private final Database database;
  private final AppliedPosition.Owner owner;
  private final ChangeRecorder changes;
  private final VersionHistory history;
  private final LeaseTable leases;
  private final RecordSum sum;

  /// The records that this batch has written so far; null for a deleted key.
  private final Map<Bytes, @Nullable Found> changed = new HashMap<>();

  /// The entries that the database's [DeadlineIndex] has for changed keys.
  private final Map<Bytes, Due> outdatedDues = new HashMap<>();

  /// The deadlines that this batch has set, including those that it has removed again.
  private final PriorityQueue<ExpiringKey> newDeadlines =
      new PriorityQueue<>(Comparator.comparing(ExpiringKey::due));

  private final ExpiryBudget budget;
  private final BatchWork work;

  /// Null unless a transaction is being applied.
  private @Nullable DistinctDeadlines deadlinesOfTransaction;

  /// Cluster time of the last entry.
  private long latestTime;

  /// No entry of the database's deadline index comes before this one, changed keys aside.
  private Due next;

  /// Iterates over the database's deadline index; null until an entry there may be due.
  private @Nullable Cursor storedDeadlines;

  private long keys;
  private long liveBytes;

  /// @param next the first entry of the database's deadline index
  /// @param budget bounds the expired keys that an entry removes
  BatchWriter(
      Database database,
      AppliedPosition.Owner owner,
      AppliedPosition before,
      Due next,
      ExpiryBudget budget,
      MemoryBudget memory,
      ChangeRecorder changes,
      VersionHistory history,
      LeaseTable leases) {
    this.history = history;
    this.leases = leases;
    this.changes = changes;
    this.database = database;
    this.owner = owner;
    this.next = next;
    this.budget = budget;
    this.work = new BatchWork(memory);
    latestTime = before.time();
    keys = before.keys();
    liveBytes = before.liveBytes();
    sum = new RecordSum(before.recordSum());
  }

  /// Applies the batch.
  ///
  /// @return what is stored now
  AppliedPosition apply(Batch batch) {
    try {
      changes.begin(batch.index(0));
      history.begin(batch.index(0), latestTime);
      for (int i = 0; i < batch.size(); i++) {
        apply(batch, i);
        work.applied(batch, i);
      }
      int last = batch.size() - 1;
      AppliedPosition after =
          new AppliedPosition(
              owner,
              batch.index(last),
              batch.term(last),
              batch.time(last),
              keys,
              liveBytes,
              sum.value());
      write(after);
      next = firstAfterwards();
      return after;
    } finally {
      if (storedDeadlines != null) {
        storedDeadlines.close();
      }
    }
  }

  /// The first entry of the database's deadline index after the batch.
  Due next() {
    return next;
  }

  private void apply(Batch batch, int i) {
    long time = batch.time(i);
    leases.begin(batch.term(i), time);
    int most = budget.keys(latestTime, time);
    boolean someAreLeft = expire(time, batch.index(i), most);
    if (leases.earliest() <= time) {
      leases.expire(time, most, keysOfLeases(batch.index(i)));
    }
    latestTime = time;
    if (batch.isCommand(i)) {
      batch.complete(i, execute(batch.command(i), batch.index(i), time, someAreLeft));
    }
    history.end(batch.index(i), time, someAreLeft);
  }

  private Object execute(byte[] encoded, long revision, long time, boolean someAreLeft) {
    if (TransactionCommand.is(encoded)) {
      return transact(encoded, revision, time, someAreLeft);
    }
    if (NumberedCommand.is(encoded)) {
      return leases.applyOnce(
          encoded,
          revision,
          time,
          keysOfLeases(revision),
          one -> execute(one, revision, time, someAreLeft));
    }
    if (CompactCommand.is(encoded)) {
      history.compact(Math.min(revision, CompactCommand.decode(encoded).revision()));
      history.begin(revision, time); // the rest of this batch is kept too
      return revision;
    }
    if (LeaseCommand.is(encoded)) {
      return leases.apply(encoded, revision, time, keysOfLeases(revision));
    }
    Command command;
    try {
      command = Command.decode(encoded);
    } catch (MalformedCommandException malformed) {
      return malformed.result(revision);
    }
    Expiry expiry =
        switch (command) {
          case Command.Put put -> Expiry.decode(put.ttlMillis());
          case Command.CompareAndSwap swap -> Expiry.decode(swap.ttlMillis());
          case Command.Delete _ -> Expiry.NEVER;
        };
    if (expiry instanceof Expiry.WithLease(long lease)
        && !leases.has(lease, time, keysOfLeases(revision))) {
      return NotFoundException.lease(lease);
    }
    if (someAreLeft) {
      expire(command.key(), time, revision);
    }
    return change(command, expiry, revision, time);
  }

  private Object change(Command command, Expiry expiry, long revision, long time) {
    return switch (command) {
      case Command.Put put -> {
        Found now = read(put.key());
        store(put.key(), put.value(), now, revision, deadline(expiry, time, now));
        yield revision;
      }
      case Command.Delete delete -> {
        delete(delete.key(), read(delete.key()), revision, false);
        yield revision;
      }
      case Command.CompareAndSwap swap -> {
        Found now = read(swap.key());
        boolean expected =
            swap.expected().isPresent() ? holds(now, swap.expected().get()) : now == null;
        if (expected) {
          store(swap.key(), swap.value(), now, revision, deadline(expiry, time, now));
        }
        yield new Swap(expected, revision);
      }
    };
  }

  private Object transact(byte[] encoded, long revision, long time, boolean someAreLeft) {
    TransactionCommand transaction;
    try {
      transaction = TransactionCommand.decode(encoded);
    } catch (MalformedCommandException malformed) {
      return malformed.result(revision);
    }
    deadlinesOfTransaction = new DistinctDeadlines();
    Object result = transaction.apply(revision, steps(revision, time, someAreLeft), work);
    deadlinesOfTransaction = null;
    return result;
  }

  private LeaseTable.Keys keysOfLeases(long revision) {
    return (key, expired) -> delete(key, read(key), revision, expired);
  }

  private TransactionCommand.Steps steps(long revision, long time, boolean someAreLeft) {
    return new TransactionCommand.Steps() {
      @Override
      public @Nullable Entry find(Bytes key) {
        if (someAreLeft) {
          expire(key, time, revision);
        }
        Found now = read(key);
        return now == null ? null : RecordFormat.entry(key, now.stored(), true);
      }

      @Override
      public void visit(KeyRange keys, boolean values, RecordVisitor visitor) {
        BatchWriter.this.visit(keys, values, visitor, time);
      }

      @Override
      public boolean hasLease(long id) {
        return leases.has(id, time, keysOfLeases(revision));
      }

      @Override
      public void execute(byte[] write) {
        var _ = BatchWriter.this.execute(write, revision, time, someAreLeft);
      }
    };
  }

  /// Passes the records of a range as the batch has left them: its own, and between them those that
  /// it has not touched.
  private void visit(KeyRange keys, boolean values, RecordVisitor visitor, long time) {
    TreeMap<Bytes, @Nullable Found> own = new TreeMap<>();
    changed.forEach(
        (key, found) -> {
          if (key.length() > 0 && keys.contains(key)) {
            own.put(key, found);
          }
        });
    try (RocksIterator records = database.db.newIterator()) {
      records.seek(RecordFormat.key(RangeCollector.from(keys)));
      for (; records.isValid() && RecordFormat.isKey(records.key()); records.next()) {
        Bytes key = Bytes.wrap(Arrays.copyOfRange(records.key(), 1, records.key().length));
        if (!keys.isBeforeEnd(key)) {
          break;
        }
        while (!own.isEmpty() && own.firstKey().compareTo(key) < 0) {
          Map.Entry<Bytes, @Nullable Found> next = own.pollFirstEntry();
          if (!pass(next.getKey(), next.getValue(), values, visitor, time)) {
            return;
          }
        }
        byte[] stored = records.value();
        Found found = own.containsKey(key) ? own.remove(key) : found(stored);
        if (!pass(key, found, values, visitor, time)) {
          return;
        }
      }
      database.check(records);
    }
    for (Map.Entry<Bytes, @Nullable Found> left : own.entrySet()) {
      if (!pass(left.getKey(), left.getValue(), values, visitor, time)) {
        return;
      }
    }
  }

  private static boolean pass(
      Bytes key, @Nullable Found found, boolean values, RecordVisitor visitor, long time) {
    if (found == null || StoredDeadline.hasExpired(found.deadline(), time)) {
      return true;
    }
    return visitor.visit(
        found.create(), found.mod(), () -> RecordFormat.entry(key, found.stored(), values));
  }

  private static long deadline(Expiry expiry, long time, @Nullable Found now) {
    return StoredDeadline.of(expiry, time, now == null ? StoredDeadline.NONE : now.deadline());
  }

  private static boolean holds(@Nullable Found now, Bytes expected) {
    if (now == null) {
      return false;
    }
    byte[] stored = now.stored();
    byte[] wanted = expected.unsafeArray();
    return Arrays.equals(
        stored, RecordFormat.headerBytes(stored, 0), stored.length, wanted, 0, wanted.length);
  }

  /// Removes expired keys, the earliest deadline first.
  ///
  /// @return whether some are left
  private boolean expire(long time, long revision, int most) {
    ExpiringKey first = firstDue(time);
    for (int i = 0; first != null && i < most; i++) {
      delete(first.key(), read(first.key()), revision, true);
      first = firstDue(time);
    }
    return first != null;
  }

  /// Removes the key of a command if it has expired and the entry's budget left it there: a command
  /// never sees an expired key.
  private void expire(Bytes key, long time, long revision) {
    Found now = read(key);
    if (now != null && StoredDeadline.hasExpired(now.deadline(), time)) {
      delete(key, now, revision, true);
    }
  }

  /// The expired key with the earliest deadline, in the database or in this batch.
  private @Nullable ExpiringKey firstDue(long time) {
    ExpiringKey inDatabase = firstStored(time);
    ExpiringKey inBatch = firstNew();
    ExpiringKey first = inDatabase == null ? inBatch : inDatabase;
    if (first != null && inBatch != null && inBatch.due().compareTo(first.due()) < 0) {
      first = inBatch;
    }
    return first != null && first.due().deadline() <= time ? first : null;
  }

  /// The first key in the database's deadline index that this batch has not changed; null also if
  /// none there can be due yet.
  private @Nullable ExpiringKey firstStored(long time) {
    if (next.deadline() > time) {
      return null;
    }
    if (storedDeadlines == null) {
      storedDeadlines = new Cursor(database, next);
    }
    ExpiringKey first = storedDeadlines.current();
    while (first != null && changed.containsKey(first.key())) {
      storedDeadlines.next();
      first = storedDeadlines.current();
    }
    next = first == null ? Due.NEVER : first.due();
    return first;
  }

  /// The first key whose deadline this batch has set, and not removed again.
  private @Nullable ExpiringKey firstNew() {
    for (ExpiringKey first = newDeadlines.peek(); first != null; first = newDeadlines.peek()) {
      Found now = changed.get(first.key());
      if (now != null && now.due().equals(first.due())) {
        return first;
      }
      newDeadlines.remove();
    }
    return null;
  }

  private Due firstAfterwards() {
    Due first = firstStoredAfterwards();
    ExpiringKey inBatch = firstNew();
    return inBatch != null && inBatch.due().compareTo(first) < 0 ? inBatch.due() : first;
  }

  /// The first entry of the database's deadline index that is still valid. It is searched only if
  /// this batch has removed the old first one, and from there on: keys that are renewed leave many
  /// deleted entries behind, and each of them is skipped once.
  private Due firstStoredAfterwards() {
    if (storedDeadlines != null) {
      firstStored(Long.MAX_VALUE);
      return next;
    }
    return outdatedDues.containsValue(next) ? DeadlineIndex.first(database, next) : next;
  }

  private void store(Bytes key, Bytes value, @Nullable Found now, long revision, long wanted) {
    long deadline = DistinctDeadlines.of(deadlinesOfTransaction, wanted);
    long create = now == null ? revision : now.create();
    long version = now == null ? 1 : now.version() + 1;
    byte[] record =
        RecordFormat.value(
            value.unsafeArray(), 0, value.length(), create, revision, version, deadline);
    changes.put(
        revision,
        key.unsafeArray(),
        0,
        key.length(),
        value.unsafeArray(),
        0,
        value.length(),
        previous(now));
    noteOutdatedDue(key, now);
    keepVersion(key, revision, now);
    leases.written(now == null ? 0 : now.deadline(), deadline, key);
    Found written = new Found(create, revision, version, deadline, record);
    changed.put(key, written);
    sum.add(hash(key, written));
    if (StoredDeadline.isTime(deadline)) {
      newDeadlines.add(new ExpiringKey(new Due(deadline, revision), key));
    }
    if (now == null) {
      keys++;
      liveBytes += key.length();
    } else {
      liveBytes -= now.stored().length;
      sum.add(-hash(key, now));
    }
    liveBytes += record.length;
  }

  private void delete(Bytes key, @Nullable Found now, long revision, boolean isExpiry) {
    if (now != null) {
      changes.delete(revision, key.unsafeArray(), 0, key.length(), previous(now), isExpiry);
      noteOutdatedDue(key, now);
      keepVersion(key, revision, now);
      leases.removed(now.deadline(), key);
      changed.put(key, null);
      keys--;
      liveBytes -= key.length() + now.stored().length;
      sum.add(-hash(key, now));
    }
  }

  private void keepVersion(Bytes key, long revision, @Nullable Found now) {
    if (history.isOn()) {
      Entry before = now == null ? null : RecordFormat.entry(key, now.stored(), true);
      history.changed(revision, latestTime, key, before, now == null ? 0 : now.deadline());
    } else if (key.length() > 0) {
      history.forgotten(revision);
    }
  }

  /// The stored value, if a watch wants previous values.
  private @Nullable Bytes previous(@Nullable Found now) {
    if (now == null || !changes.wantsPrevious()) {
      return null;
    }
    return Bytes.wrap(RecordFormat.content(now.stored()));
  }

  /// Notes the entry that the database's deadline index has for a key, before the batch changes the
  /// key for the first time.
  private void noteOutdatedDue(Bytes key, @Nullable Found now) {
    if (now != null && now.deadline() != 0 && !changed.containsKey(key)) {
      outdatedDues.put(key, now.due());
    }
  }

  /// The record of a key; null if there is none.
  private @Nullable Found read(Bytes key) {
    if (changed.containsKey(key)) {
      return changed.get(key);
    }
    byte[] stored = database.get(RecordFormat.key(key));
    return stored == null ? null : found(stored);
  }

  private Found found(byte[] stored) {
    RecordFormat.check(stored, 0, stored.length, database.path);
    return new Found(
        RecordFormat.create(stored, 0),
        RecordFormat.mod(stored, 0),
        RecordFormat.version(stored, 0),
        RecordFormat.deadline(stored, 0),
        stored);
  }

  private long hash(Bytes key, Found record) {
    return sum.hash(
        key.unsafeArray(),
        record.stored(),
        RecordFormat.headerBytes(record.stored(), 0),
        record.create(),
        record.mod(),
        record.version(),
        record.deadline());
  }

  private void write(AppliedPosition after) {
    try (WriteBatch batch = new WriteBatch()) {
      for (Map.Entry<Bytes, @Nullable Found> each : changed.entrySet()) {
        byte[] key = RecordFormat.key(each.getKey());
        Found found = each.getValue();
        writeDeadline(batch, each.getKey(), found);
        if (found == null) {
          batch.delete(key);
        } else {
          batch.put(key, found.stored());
        }
      }
      writeLeases(batch);
      after.write(batch, leases.size() > 0);
      database.write(batch);
    } catch (RocksDBException e) {
      throw RocksErrors.of("collecting a batch", database.path, e);
    }
  }

  private void writeLeases(WriteBatch batch) throws RocksDBException {
    for (Map.Entry<Long, LeaseTable.@Nullable Stored> lease : leases.takeChanges().entrySet()) {
      LeaseRecords.write(batch, lease.getValue(), lease.getKey());
    }
  }

  private void writeDeadline(WriteBatch batch, Bytes key, @Nullable Found now)
      throws RocksDBException {
    Due outdated = outdatedDues.get(key);
    if (outdated != null && StoredDeadline.isLease(outdated.deadline())) {
      LeaseRecords.detach(batch, StoredDeadline.lease(outdated.deadline()), key);
    } else if (outdated != null) {
      batch.delete(DeadlineIndex.key(outdated));
    }
    if (now != null && StoredDeadline.isLease(now.deadline())) {
      LeaseRecords.attach(batch, StoredDeadline.lease(now.deadline()), key);
    } else if (now != null && StoredDeadline.isTime(now.deadline())) {
      batch.put(DeadlineIndex.key(now.due()), key.unsafeArray());
    }
  }
}

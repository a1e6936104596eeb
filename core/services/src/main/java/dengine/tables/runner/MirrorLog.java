package dengine.tables.runner;

import dengine.kv.rows.RowBatch;
import dengine.kv.rows.RowBatch.Write;
import dengine.machine.definition.ServiceParts;
import dengine.tables.schema.Schema;
import dengine.tables.schema.SchemaPath;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowReader;
import dengine.tables.untyped.StoredTable;
import dengine.tables.untyped.StoredTables;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Keeps a [ChangeRecord] of each recent batch that has changed the tables of a mirrored service.
/// Owned by the runner.
///
/// The records are rows of the service, so snapshots, replica checks and the quota include them.
/// Nothing here knows of any mirror, so none can hold back a command.
///
/// Old records are dropped in order, and the last of them stays without its writes, as the *floor*.
/// A mirror can therefore continue exactly if the record at its position still exists, and has the
/// current generation.
///
/// The store completes each record, see [RowBatch#CHANGES], so they bypass the pending rows: this
/// class writes straight to the open batch, and reads only what has been applied.
public final class MirrorLog {

  /// Of the quota.
  private static final int MAX_SHARE = 8;

  // Both bound the work of one batch.
  private static final int MAX_DROPPED_RECORDS = 2048;
  private static final int MAX_DROPPED_BYTES = 4 << 20;

  /// Dropping a little more than is needed spares most batches that work.
  private static final int SLACK_BYTES = 128 << 10;

  private static final byte[] SCHEMA = Keys.of(Keys.SCHEMA);
  private static final byte[] ROWS = Keys.of(Keys.ROW);
  private static final byte[] END_OF_ROWS = Keys.endOf(ROWS);

  private final PendingRows rows;
  private final RunnerHost host;
  private final Drops drops;
  private final SpaceAccount.Share space;
  private final long origin;

  /// 0 if the service is not to be mirrored.
  private final long declaredBytes;

  /// That of the newest record; 0 if there is none.
  private long generation;

  private long total;

  /// The generation of the floor, or 0.
  private long floorGeneration;

  /// Its revision; 0 if the oldest record has yet to become the floor.
  private long floor;

  private long droppedTotal;

  /// @param writer whose classes write the rows. One without any leaves mirroring as it is
  MirrorLog(
      PendingRows rows,
      RunnerHost host,
      Definition<?, ?> writer,
      Drops drops,
      SpaceAccount.Share space,
      long origin) {
    this.rows = rows;
    this.host = host;
    this.drops = drops;
    this.space = space;
    this.origin = origin;
    ChangeRecord newest = ChangeRecord.newest(rows.stored);
    ChangeRecord oldest = newest == null ? null : ChangeRecord.oldest(rows.stored);
    if (newest != null && oldest != null) {
      generation = newest.generation();
      total = newest.total();
      droppedTotal = oldest.total() - ChangeRecord.weightOf(oldest.writtenBytes());
      if (oldest.writtenBytes() == 0 && oldest.isMirrored()) {
        setFloor(oldest);
      }
    }
    long inherited = generation > 0 ? Math.max(ServiceParts.DEFAULT_MIRROR_BYTES, bytes()) : 0;
    this.declaredBytes = writer.hasClasses() ? writer.types().parts.mirrorBytes : inherited;
  }

  /// The size of the records after the floor.
  long bytes() {
    return total - droppedTotal;
  }

  /// Whether any record is stored or on its way to the store.
  boolean hasRecords() {
    return generation != 0;
  }

  private boolean isWanted() {
    return declaredBytes > 0 && !drops.coversService() && (generation > 0 || host.permitsNewRows());
  }

  /// Whether a mirror may have read the current generation from a node with wrong data.
  public static boolean isDoubted(RowReader rows, long doubtedIndex) {
    ChangeRecord newest = doubtedIndex == 0 ? null : ChangeRecord.newest(rows);
    return newest != null && isDoubted(newest.generation(), doubtedIndex);
  }

  private static boolean isDoubted(long generation, long doubtedIndex) {
    return generation > 0 && generation <= doubtedIndex;
  }

  private long maxBytes() {
    long limit = Math.min(declaredBytes, space.limitBytes() / MAX_SHARE);
    return Math.min(limit, space.halfOfFree(bytes()));
  }

  /// Whether a batch is needed even if no call joins it.
  ///
  /// @param mayGiveWay whether mirrors have had a moment to read the latest batch
  boolean needsBatch(boolean mayGiveWay) {
    return isWanted() != (generation > 0)
        || isDoubted(generation, host.doubtedIndex())
        || floorGeneration != generation
        || (mayGiveWay && generation > 0 && bytes() > maxBytes());
  }

  /// Drops old records, and has the store record the open batch.
  void seal(long timeOfDay) {
    boolean isWanted = isWanted();
    if (generation == 0 && !isWanted) {
      return;
    }
    long limit = maxBytes();
    if (floorGeneration != generation || bytes() > limit) {
      var unused = drop(0, limit - Math.min(SLACK_BYTES, limit / 8));
    }
    boolean startsOver =
        isWanted != (generation > 0)
            || (isWanted && (isDoubted(generation, host.doubtedIndex()) || outdatesCopies()));
    if (startsOver) {
      long next = Math.max(Math.abs(generation), host.appliedIndex()) + 1;
      generation = isWanted ? next : -next;
    }
    long written = 0;
    for (Write write : rows.open.writes.subMap(ROWS, END_OF_ROWS).values()) {
      written += write.bytes();
    }
    if (startsOver || (isWanted && written > 0)) {
      total += ChangeRecord.weightOf(written);
      byte[] header = ChangeRecord.header(origin, generation, total, timeOfDay);
      rows.open.add(new Write(Keys.of(RowBatch.CHANGES), header));
    }
  }

  /// Drops some of the records up to a revision, and returns whether none of their writes is left.
  boolean dropUpTo(long revision) {
    return generation == 0 || drop(revision, Long.MAX_VALUE);
  }

  /// Drops the records that no mirror can use, those up to a revision, and those beyond a size.
  /// Returns false if it has left some of them for the next batch.
  private boolean drop(long revision, long keptBytes) {
    long maxTotal = droppedTotal + MAX_DROPPED_BYTES;
    int[] left = {MAX_DROPPED_RECORDS};
    @Nullable ChangeRecord[] last = {null};
    ChangeRecord.forEach(
        rows.stored,
        floor + 1,
        next -> {
          if (floorGeneration == generation && next.revision() > revision && bytes() <= keptBytes) {
            return false;
          }
          if (floor != 0) {
            rows.open.add(new Write(ChangeRecord.keyOf(floor), null));
          }
          setFloor(next);
          last[0] = next;
          return --left[0] > 0 && droppedTotal < maxTotal;
        });
    boolean isDone = left[0] > 0 && droppedTotal < maxTotal;
    if (generation < 0 && floorGeneration == generation) {
      rows.open.add(new Write(ChangeRecord.keyOf(floor), null));
      generation = 0;
      floorGeneration = 0;
    } else if (last[0] != null) {
      byte[] header = Arrays.copyOf(last[0].stored(), ChangeRecord.HEADER_BYTES);
      rows.open.add(new Write(ChangeRecord.keyOf(floor), header));
    }
    return isDone;
  }

  private void setFloor(ChangeRecord record) {
    floor = record.revision();
    floorGeneration = record.generation();
    droppedTotal = record.total();
  }

  /// Whether an export shows an unchanged row differently after the open batch, or no longer.
  private boolean outdatesCopies() {
    if (rows.open.writes.subMap(SCHEMA, Keys.endOf(SCHEMA)).isEmpty()) {
      return false;
    }
    List<String> dropping = Schema.decode(rows.layer.get(SCHEMA)).droppingTables();
    return !layoutOf(rows.layer, dropping).containsAll(layoutOf(rows.stored, dropping));
  }

  /// The facts that decide how rows are exported. A new table or enum constant only adds some.
  ///
  /// @param dropping a removed table among these is in no copy that can continue
  private static Set<List<Object>> layoutOf(RowReader rows, List<String> dropping) {
    Set<List<Object>> facts = new HashSet<>();
    // The end of a drop counts too, or its deletions could be taken for those of a new table.
    Schema.decode(rows.get(SCHEMA)).droppingTables().forEach(it -> facts.add(List.of(it)));
    StoredTables tables = StoredTables.read(rows);
    for (StoredTable table : tables.all()) {
      String stored = table.storedName();
      if (dropping.contains(stored) && tables.isRemoved(stored)) {
        continue;
      }
      facts.add(List.of(stored, table.name(), table.conversions(), tables.isRemoved(stored)));
      table
          .types()
          .forEach(
              (path, part) -> {
                if ((stored + path).startsWith(SchemaPath.ofKey(stored).text())) {
                  facts.add(List.of(stored + path, String.valueOf(part.name())));
                }
              });
    }
    return facts;
  }
}

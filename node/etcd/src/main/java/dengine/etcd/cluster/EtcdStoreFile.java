package dengine.etcd.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dengine.engine.spi.SnapshotStore;
import dengine.etcd.bolt.BoltWriter;
import dengine.kv.StateInput;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.lease.LeaseTable;
import dengine.proto.etcd.KeyValue;
import dengine.raft.SnapshotPoint;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;

/// Writes a snapshot as an etcd database file, which `etcdutl snapshot restore` accepts: all keys
/// with their revisions, and the leases.
///
/// etcd orders keys by the revision of their last change, and our snapshots by name. So the
/// snapshot is read twice: sequentially for the order and the sizes, then record by record for the
/// values. Memory holds a few numbers for each key, and no values. The history is left out.
final class EtcdStoreFile implements BoltWriter.Bucket {

  /// Of the key of a change: revision, an underline, and its number within the revision.
  private static final int REVISION_BYTES = 2 * Long.BYTES + 1;

  private static final int LEASE_ID = 1;
  private static final int LEASE_SECONDS = 2;

  /// etcd has no keys that end by themselves. Here all that end at the same time get a lease, which
  /// has this and the time as its number.
  private static final long TIMED = 1L << 62;

  private final SnapshotStore.Reading snapshot;
  private final SnapshotPoint point;
  private final StateInput state;
  private final Map<Long, Long> leases = new TreeMap<>();

  /// The leases of our own clients, which stay behind unless they have keys.
  private final Map<Long, Long> sessions = new TreeMap<>();

  /// For each record, in the snapshot's order: its revision, where it starts in the snapshot, and
  /// the size of its value in etcd's store. `offsets` also has the end of the last record.
  private long[] revisions = new long[1 << 10];

  private long[] offsets = new long[1 << 10];
  private int[] sizes = new int[1 << 10];
  private int count;

  /// The revisions in ascending order, and the record that has each.
  private final long[] sorted;

  private final int[] order;

  /// The sum of the checksums of the values not yet written. Only the first read is verified by the
  /// snapshot's own checksums.
  private long unwritten;

  private EtcdStoreFile(SnapshotStore.Reading snapshot, InputStream in) throws IOException {
    this.snapshot = snapshot;
    this.point = snapshot.snapshot().point();
    this.state = new StateInput(in, point.position().index(), point.time());
    for (LeaseTable.Stored lease : state.leases()) {
      (lease.answers().length == 0 ? leases : sessions)
          .put(lease.id(), Math.max(1, TimeUnit.MILLISECONDS.toSeconds(lease.ttl())));
    }
    for (long start = state.position(); state.next(); start = state.position()) {
      // The empty key holds the access rules.
      if (state.keyLength() > 0) {
        measure(start);
      }
    }
    sorted = Arrays.copyOf(revisions, count);
    Arrays.sort(sorted);
    order = new int[count];
    int[] placed = new int[count];
    for (int i = 0; i < count; i++) {
      int first = firstOf(revisions[i]);
      order[first + placed[first]++] = i;
    }
  }

  /// Reads and verifies the snapshot, which must stay open until the file is written.
  static BoltWriter of(SnapshotStore.Reading snapshot) throws IOException {
    try (InputStream in = snapshot.stream()) {
      return new BoltWriter(new EtcdStoreFile(snapshot, in).buckets());
    }
  }

  private KeyValue record() {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFrom(state.content(), 0, state.keyLength()))
        .setValue(ByteString.copyFrom(state.content(), state.keyLength(), state.valueLength()))
        .setCreateRevision(state.create())
        .setModRevision(state.mod())
        .setVersion(state.version())
        .setLease(lease(state.deadline()))
        .build();
  }

  private long lease(long deadline) {
    if (!StoredDeadline.isTime(deadline)) {
      long lease = StoredDeadline.lease(deadline);
      Long ofSession = sessions.get(lease);
      if (ofSession != null) {
        leases.put(lease, ofSession);
      }
      return lease;
    }
    long left = TimeUnit.MILLISECONDS.toSeconds(deadline - point.time());
    leases.put(TIMED | deadline, Math.max(1, left));
    return TIMED | deadline;
  }

  private void measure(long start) {
    if (count + 1 == sizes.length) {
      revisions = Arrays.copyOf(revisions, 2 * sizes.length);
      offsets = Arrays.copyOf(offsets, 2 * sizes.length);
      sizes = Arrays.copyOf(sizes, 2 * sizes.length);
    }
    byte[] value = record().toByteArray();
    unwritten += checksum(value);
    revisions[count] = state.mod();
    sizes[count] = value.length;
    offsets[count++] = start;
    offsets[count] = state.position();
  }

  private static long checksum(byte[] value) {
    CRC32C crc = new CRC32C();
    crc.update(value);
    return crc.getValue();
  }

  /// The first index in `sorted` of a revision that occurs there.
  private int firstOf(long revision) {
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sorted[middle] < revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private Map<String, BoltWriter.Bucket> buckets() {
    Map<String, BoltWriter.Bucket> buckets = new HashMap<>();
    for (String empty :
        List.of("alarm", "auth", "authRoles", "authUsers", "members", "members_removed")) {
      buckets.put(empty, bucket(Map.of()));
    }
    buckets.put("cluster", bucket(Map.of("clusterVersion", text(MaintenanceService.VERSION))));
    buckets.put("key", this);
    buckets.put(
        "lease",
        BoltWriter.Bucket.of(
            leases.entrySet().stream()
                .map(one -> Map.entry(number(one.getKey()), lease(one.getKey(), one.getValue())))
                .toList()));
    long index = point.position().index();
    buckets.put(
        "meta",
        bucket(
            Map.of(
                "confState", text("{\"voters\":[1],\"auto_leave\":false}"),
                "consistent_index", number(index),
                // Or etcd would continue from the newest key, and its watches miss deletions.
                "finishedCompactRev", revision(index, 0),
                "scheduledCompactRev", revision(index, 0),
                "term", number(point.position().term()))));
    return buckets;
  }

  @Override
  public int size() {
    return count;
  }

  @Override
  public byte[] key(int index) {
    return revision(sorted[index], index - firstOf(sorted[index]));
  }

  @Override
  public int valueBytes(int index) {
    return sizes[order[index]];
  }

  @Override
  public byte[] value(int index) throws IOException {
    int at = order[index];
    state.reread(snapshot.readState(offsets[at], (int) (offsets[at + 1] - offsets[at])));
    byte[] value = record().toByteArray();
    unwritten -= checksum(value);
    if (value.length != sizes[at] || (index == count - 1 && unwritten != 0)) {
      throw new IOException("the node's snapshot has changed on disk since it was verified");
    }
    return value;
  }

  private static byte[] revision(long revision, long within) {
    return ByteBuffer.allocate(REVISION_BYTES)
        .putLong(revision)
        .put((byte) '_')
        .putLong(within)
        .array();
  }

  private static byte[] lease(long id, long seconds) {
    return UnknownFieldSet.newBuilder()
        .addField(LEASE_ID, UnknownFieldSet.Field.newBuilder().addVarint(id).build())
        .addField(LEASE_SECONDS, UnknownFieldSet.Field.newBuilder().addVarint(seconds).build())
        .build()
        .toByteArray();
  }

  private static BoltWriter.Bucket bucket(Map<String, byte[]> values) {
    return BoltWriter.Bucket.of(
        new TreeMap<>(values)
            .entrySet().stream()
                .map(one -> Map.entry(text(one.getKey()), one.getValue()))
                .toList());
  }

  private static byte[] text(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] number(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }
}

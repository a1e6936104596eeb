package dengine.kv.access;

import dengine.api.Entry;
import dengine.kv.KeyValueStore;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.rows.RowSpace;
import dengine.kv.state.StateHeader;
import dengine.kv.state.StateInput;
import dengine.kv.state.StateOutput;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// Records in the replicated state where a restored, recovered or imported cluster begins. Earlier
/// revisions may have been issued by the old cluster, for writes that are lost.
///
/// The mark is the create revision of the record that holds the access rules. Clients cannot see
/// or delete that record, it reaches every node with the state, and it needs no new format.
public final class RestoreMark {

  private RestoreMark() {}

  /// All revisions after the returned one were issued by this cluster. In a cluster that was never
  /// restored, it is 0 or the revision at which rules were first stored.
  public static long revision(KeyValueStore store) {
    Entry rules = store.entry(AccessRules.KEY);
    return rules == null ? 0 : rules.keyValue().createRevision();
  }

  /// Writes the mark as the first record of a state without users.
  public static void write(StateOutput state, long revision) throws IOException {
    write(state, revision, RulesCodec.encode(AccessRules.NONE));
  }

  /// Writes the mark as the first record of a state with these encoded access rules.
  public static void write(StateOutput state, long revision, byte[] rules) throws IOException {
    state.add(rules, 0, 0, rules.length, revision, revision, 1, StoredDeadline.NONE);
  }

  /// Edits the rows of services while they are copied, in the order of their keys.
  public interface RowEditor {
    /// Whether the copy has this row. The other methods are called only if it does.
    boolean keeps(byte[] key);

    /// The row's key in the copy. Rows must keep their order.
    byte[] newKey(byte[] key, byte[] value);

    /// The row's value in the copy.
    byte[] newValue(byte[] key, byte[] value);
  }

  /// Copies a key-value state to a later revision, and marks that revision. Keys keep theirs.
  /// As in a backup, the history is left out and the token secret is replaced.
  ///
  /// @param count 0 keeps the revision, and any earlier mark
  public static void skipRevisions(long count, InputStream from, OutputStream to, RowEditor rows)
      throws IOException {
    InputStream buffered = new BufferedInputStream(from);
    StateHeader header =
        StateCopy.peek(buffered).orElseThrow(() -> new IOException("not a key-value state"));
    long revision = Math.addExact(header.revision(), count);
    StateInput in = new StateInput(buffered, header.revision(), header.time());
    StateOutput out = new StateOutput(to, revision, header.time(), List.copyOf(in.leases()));
    boolean more = in.next();
    if (more && in.keyLength() == 0) {
      byte[] rules = StateCopy.rulesForBackup(in, header);
      if (count > 0) {
        write(out, revision, rules);
      } else {
        out.add(rules, 0, 0, rules.length, in.create(), in.mod(), in.version(), in.deadline());
      }
      more = in.next();
    } else if (count > 0) {
      write(out, revision);
    }
    boolean isPastMarker = false;
    for (; more; more = in.next()) {
      if (isPastMarker) {
        copyRow(in, out, rows);
      } else {
        StateCopy.record(in, out);
        isPastMarker =
            in.deadline() == RowSpace.MARKER_DEADLINE
                && RowSpace.contains(in.content(), 0, in.keyLength());
      }
    }
    out.finish();
  }

  private static void copyRow(StateInput in, StateOutput out, RowEditor rows) throws IOException {
    byte[] oldKey = Arrays.copyOf(in.content(), in.keyLength());
    if (!rows.keeps(oldKey)) {
      return;
    }
    byte[] oldValue =
        Arrays.copyOfRange(in.content(), oldKey.length, oldKey.length + in.valueLength());
    byte[] key = rows.newKey(oldKey, oldValue);
    byte[] value = rows.newValue(oldKey, oldValue);
    byte[] both = ByteBuffer.allocate(key.length + value.length).put(key).put(value).array();
    out.add(both, 0, key.length, value.length, in.create(), in.mod(), in.version(), in.deadline());
  }
}

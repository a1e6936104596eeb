package dengine.kv;

import dengine.api.Bytes;
import dengine.api.expiry.Expiry;
import dengine.engine.replica.EntryBatch;
import dengine.engine.spi.StateMachine;
import dengine.fuzz.Meter;
import dengine.fuzz.Target;
import dengine.kv.command.CommandEncoder;
import dengine.kv.lease.LeaseTable;
import dengine.kv.memory.KvStore;
import dengine.kv.state.StateInput;
import dengine.kv.state.StateOutput;
import dengine.raft.Entry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Reads the state of a key-value store from a snapshot, and writes the valid ones again: a state
/// has exactly one form. A state with a history is restored into a store of version 3 instead.
public final class StateTarget implements Target {

  private static final long REVISION = 1000;
  private static final long TIME = 5000;

  /// The buffers for reading and writing.
  private static final int CONSTANT_BYTES = 200 << 10;

  /// The same with a store and its first slab.
  private static final int STORE_BYTES = 2 << 20;

  private static final int FORMAT_AT = 7;

  @Override
  public String name() {
    return "state";
  }

  @Override
  public List<byte[]> seeds() {
    try {
      ByteArrayOutputStream none = new ByteArrayOutputStream();
      new StateOutput(none, REVISION, TIME, List.of()).finish();
      ByteArrayOutputStream some = new ByteArrayOutputStream();
      StateOutput state = new StateOutput(some, REVISION, TIME, List.of());
      byte[] content = "a key and its value".getBytes(StandardCharsets.UTF_8);
      state.add(content, 0, 1, 0, 1, 1, 1, 0);
      state.add(content, 0, 5, 7, 3, 900, 12, 77_000);
      state.finish();
      ByteArrayOutputStream leased = new ByteArrayOutputStream();
      List<LeaseTable.Stored> leases =
          List.of(new LeaseTable.Stored(3, 1000, 5500), new LeaseTable.Stored(4, 1, 5001));
      StateOutput ending = new StateOutput(leased, REVISION, TIME, leases);
      ending.add(content, 0, 5, 7, 3, 900, 12, -3);
      ending.finish();
      return List.of(none.toByteArray(), some.toByteArray(), leased.toByteArray(), withHistory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// A state of version 3 with a compaction, and with a put, an overwrite, a delete and an expiry.
  private static byte[] withHistory() throws IOException {
    KvStore store = storeWithHistory();
    Bytes key = Bytes.of("key");
    List<byte[]> commands =
        List.of(
            CommandEncoder.PLAIN.put(key, Bytes.of("first"), Expiry.NEVER),
            CommandEncoder.PLAIN.put(key, Bytes.of("second"), Expiry.NEVER),
            CommandEncoder.PLAIN.delete(key),
            CommandEncoder.PLAIN.put(Bytes.of("expires"), key, new Expiry.After(1)),
            CommandEncoder.PLAIN.put(key, Bytes.of("third"), Expiry.NEVER),
            CommandEncoder.PLAIN.compact(REVISION - 5, true));
    List<Entry> entries = new ArrayList<>();
    for (int left = commands.size() - 1; left >= 0; left--) {
      byte[] command = commands.get(entries.size());
      entries.add(new Entry(REVISION - left, 1, TIME - 10L * left, Entry.Kind.COMMAND, command));
    }
    store.apply(new EntryBatch(entries));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (StateMachine.View view = store.view().orElseThrow()) {
      view.writeTo(bytes);
    }
    KvStore copy = storeWithHistory();
    copy.restore(new ByteArrayInputStream(bytes.toByteArray()), REVISION, TIME);
    if (copy.history().size() == 0) {
      throw new IllegalStateException("the seed has no history");
    }
    return bytes.toByteArray();
  }

  private static KvStore storeWithHistory() {
    KvStore store = new KvStore();
    store.keepHistory(new VersionHistory(VersionHistory.Bounds.DEFAULT));
    store.history().switchOn();
    store.setVersion(VersionHistory.DURABLE_VERSION);
    return store;
  }

  private static void restore(byte[] input) {
    try {
      storeWithHistory().restore(new ByteArrayInputStream(input), REVISION, TIME);
    } catch (IOException e) {
      // The declared response to malformed bytes.
    }
  }

  @Override
  public void decode(byte[] input, Meter meter) {
    if (input.length > FORMAT_AT && input[FORMAT_AT] == StateOutput.WITH_HISTORY) {
      meter.measure(input.length, STORE_BYTES, () -> restore(input));
      return;
    }
    meter.measure(
        input.length,
        CONSTANT_BYTES,
        () -> {
          try {
            ByteArrayOutputStream again = new ByteArrayOutputStream(input.length);
            StateInput in = new StateInput(new ByteArrayInputStream(input), REVISION, TIME);
            StateOutput out = new StateOutput(again, REVISION, TIME, List.copyOf(in.leases()));
            while (in.next()) {
              out.add(
                  in.content(),
                  0,
                  in.keyLength(),
                  in.valueLength(),
                  in.create(),
                  in.mod(),
                  in.version(),
                  in.deadline());
            }
            out.finish();
            if (!Arrays.equals(again.toByteArray(), input)) {
              throw new IllegalStateException("another form of the same state");
            }
          } catch (IOException e) {
            // The declared exception for malformed bytes.
          }
        });
  }
}

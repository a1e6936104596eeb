package dengine.engine.replica;

import dengine.engine.spi.StateMachine;
import dengine.raft.Entry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A batch of log entries for a state machine, used by running nodes and by offline recovery.
public final class EntryBatch implements StateMachine.Batch {

  private static final byte[] EMPTY = {};

  private List<Entry> entries;
  private final @Nullable Object[] results;

  public EntryBatch(List<Entry> entries) {
    this.entries = entries;
    this.results = new @Nullable Object[entries.size()];
  }

  /// The entries, up to where the state machine has ended the batch.
  public List<Entry> entries() {
    return entries;
  }

  /// The result of the i-th entry; null if the state machine gave none.
  public @Nullable Object result(int i) {
    return results[i];
  }

  @Override
  public int size() {
    return entries.size();
  }

  @Override
  public long index(int i) {
    return entries.get(i).index();
  }

  @Override
  public long term(int i) {
    return entries.get(i).term();
  }

  @Override
  public long time(int i) {
    return entries.get(i).time();
  }

  @Override
  public boolean isCommand(int i) {
    return entries.get(i).kind() == Entry.Kind.COMMAND;
  }

  @Override
  public byte[] command(int i) {
    return isCommand(i) ? entries.get(i).payload() : EMPTY;
  }

  @Override
  public void complete(int i, Object result) {
    results[i] = result;
  }

  @Override
  public void endAfter(int i) {
    entries = entries.subList(0, i + 1);
  }
}

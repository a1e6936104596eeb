package dengine.testkit.simulation;

import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// A state machine with storage of its own, which it flushes now and then. After a restart it
/// continues from the last flush, so it may be ahead of the newest snapshot or behind it.
final class DurableSum implements StateMachine {

  private record State(long incarnation, long index, long term, long time, long sum) {}

  /// What survives a restart.
  static final class Storage {
    private State flushed = new State(0, 0, 0, 0, 0);
  }

  private final Storage storage;
  private final BooleanSupplier flushes;
  private State state;
  private long incarnation;

  /// @param flushes decides after each change whether it reaches the storage
  DurableSum(Storage storage, BooleanSupplier flushes) {
    this.storage = storage;
    this.flushes = flushes;
    this.state = storage.flushed;
  }

  long sum() {
    return state.sum;
  }

  @Override
  public void apply(Batch batch) {
    long sum = state.sum;
    for (int i = 0; i < batch.size(); i++) {
      if (batch.isCommand(i)) {
        sum = sum * 31 + batch.command(i)[0];
        batch.complete(i, sum);
      }
    }
    int last = batch.size() - 1;
    change(batch.index(last), batch.term(last), batch.time(last), sum);
  }

  private void change(long index, long term, long time, long sum) {
    state = new State(incarnation, index, term, time, sum);
    if (flushes.getAsBoolean()) {
      storage.flushed = state;
    }
  }

  @Override
  public long appliedIndex() {
    return state.index;
  }

  @Override
  public long appliedTerm() {
    return state.term;
  }

  @Override
  public long appliedTime() {
    return state.time;
  }

  @Override
  public boolean belongsTo(MetaStore.Identity node, long directory) {
    incarnation = directory;
    return state.index == 0 || state.incarnation == directory;
  }

  @Override
  public boolean discard() {
    state = new State(incarnation, 0, 0, 0, 0);
    storage.flushed = state;
    return true;
  }

  @Override
  public OptionalLong digest() {
    return OptionalLong.of(state.sum);
  }

  @Override
  public Optional<View> view() {
    long sum = state.sum;
    return Optional.of(
        new View() {
          @Override
          public void writeTo(OutputStream out) throws IOException {
            new DataOutputStream(out).writeLong(sum);
          }

          @Override
          public void close() {}
        });
  }

  @Override
  public void restore(InputStream snapshot, long index, long term, long time) throws IOException {
    change(index, term, time, new DataInputStream(snapshot).readLong());
  }
}

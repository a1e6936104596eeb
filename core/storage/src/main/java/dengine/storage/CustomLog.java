package dengine.storage;

import dengine.engine.spi.LogStore;
import dengine.raft.Effect.Persist;
import dengine.raft.Entry;
import dengine.raft.Position;
import java.util.List;
import java.util.function.LongConsumer;

/// An application's log, which reports each term that has become durable in it. Only the log thread
/// uses its fields.
final class CustomLog implements LogStore {
  private final LogStore log;
  private final Recovered recovered;
  private final LongConsumer onDurableTerm;
  private long appendedTerm;
  private long durableTerm;

  /// @param recovered differs from the log's own if a restored log has just been copied into it
  CustomLog(LogStore log, Recovered recovered, LongConsumer onDurableTerm) {
    this.log = log;
    this.recovered = recovered;
    this.onDurableTerm = onDurableTerm;
    this.appendedTerm = recovered.hardState().term();
  }

  @Override
  public Recovered recovered() {
    return recovered;
  }

  @Override
  public void append(List<Persist> changes) {
    log.append(changes);
    for (Persist change : changes) {
      change.hardState().ifPresent(state -> appendedTerm = state.term());
    }
  }

  @Override
  public void force() {
    log.force();
    if (appendedTerm > durableTerm) {
      onDurableTerm.accept(appendedTerm);
      durableTerm = appendedTerm;
    }
  }

  @Override
  public List<Entry> read(long from, long upTo, long maxBytes) {
    return log.read(from, upTo, maxBytes);
  }

  @Override
  public void compact(Position upTo) {
    log.compact(upTo);
  }

  @Override
  public void close() {
    log.close();
  }
}

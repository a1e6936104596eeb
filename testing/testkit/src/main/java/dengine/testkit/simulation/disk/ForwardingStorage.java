package dengine.testkit.simulation.disk;

import dengine.engine.file.ErasableLog;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageEngine;
import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Position;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A storage engine that wraps the log and delegates everything else.
public abstract class ForwardingStorage implements StorageEngine, LogStore, ErasableLog {

  private final StorageEngine engine;

  /// What is around.
  public final LogStore inner;

  public ForwardingStorage(StorageEngine engine) {
    this.engine = engine;
    this.inner = engine.log();
  }

  @Override
  public LogStore log() {
    return this;
  }

  @Override
  public SnapshotStore snapshots() {
    return engine.snapshots();
  }

  @Override
  public MetaStore meta() {
    return engine.meta();
  }

  @Override
  public Recovered recovered() {
    return inner.recovered();
  }

  @Override
  public void append(List<Effect.Persist> changes) {
    inner.append(changes);
  }

  @Override
  public void force() {
    inner.force();
  }

  @Override
  public List<Entry> read(long from, long upTo, long maxBytes) {
    return inner.read(from, upTo, maxBytes);
  }

  @Override
  public void compact(Position upTo) {
    inner.compact(upTo);
  }

  @Override
  public Optional<Position> startCleanFile() {
    return ((ErasableLog) inner).startCleanFile();
  }

  @Override
  public List<Path> earlierFiles() {
    return ((ErasableLog) inner).earlierFiles();
  }

  @Override
  public void close() {
    engine.close();
  }
}

package dengine.examples.storage;

import dengine.engine.spi.DirectoryLock;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Effect.Persist;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Position;
import dengine.raft.RecoveredLog;
import dengine.raft.RecoveredLog.TermRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;

/// Keeps a node's log, term and vote in a [Journal] and in memory. The engine does the rest:
/// snapshots, backups, restores and the node's identity. The log since the last snapshot must fit
/// in memory, and compaction rewrites it.
public final class JournalStorage implements LogStore {
  private final Path directory;
  private final DirectoryLock lock;
  private final Journal journal;
  private final Recovered recovered;

  /// The entries by index. The log's thread changes them while another one reads.
  private final ConcurrentSkipListMap<Long, Entry> entries = new ConcurrentSkipListMap<>();

  private HardState hardState = HardState.INITIAL;

  /// The position and the time of the entry before the first one.
  private volatile Position base = Position.ORIGIN;

  private long baseTime;

  /// Opens a directory, and creates it if it does not exist.
  ///
  /// @throws StorageException when it is in use or corrupt
  public JournalStorage(Path directory) {
    this.directory = directory;
    try {
      Path file = Files.createDirectories(directory).resolve("LOCK");
      lock = DirectoryLock.tryLock(file).orElseThrow(() -> new StorageException.Locked(directory));
      try {
        journal = new Journal(directory.resolve("journal"), this::replay);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StorageException.IoFailure("open", directory, e);
    }
    List<TermRun> runs = new ArrayList<>();
    for (Entry entry : entries.values()) {
      if (runs.isEmpty() || runs.getLast().term() != entry.term()) {
        runs.add(new TermRun(entry.index(), entry.term()));
      }
    }
    long time = entries.isEmpty() ? baseTime : entries.lastEntry().getValue().time();
    var memberships = entries.values().stream().filter(it -> it.kind() == Entry.Kind.MEMBERSHIP);
    recovered =
        new Recovered(hardState, new RecoveredLog(base, runs, last(), time), memberships.toList());
  }

  /// A record has the term, the vote and the base, and replaces the entries from an index on.
  private byte[] record(long from, Collection<Entry> added) {
    int bytes = 44 + added.stream().mapToInt(entry -> 29 + entry.payload().length).sum();
    ByteBuffer out = ByteBuffer.allocate(bytes).putLong(hardState.term()).putInt(hardState.vote());
    out.putLong(base.index()).putLong(base.term()).putLong(baseTime).putLong(from);
    for (Entry entry : added) {
      out.putLong(entry.index()).putLong(entry.term()).putLong(entry.time());
      out.put(entry.kind().code()).putInt(entry.payload().length).put(entry.payload());
    }
    return out.array();
  }

  private void replay(ByteBuffer in) {
    hardState = new HardState(in.getLong(), in.getInt());
    base = new Position(in.getLong(), in.getLong());
    baseTime = in.getLong();
    entries.tailMap(in.getLong()).clear();
    while (in.hasRemaining()) {
      long index = in.getLong();
      long term = in.getLong();
      long time = in.getLong();
      Entry.Kind kind = Entry.Kind.of(in.get());
      byte[] payload = new byte[in.getInt()];
      in.get(payload);
      entries.put(index, new Entry(index, term, time, kind, payload));
    }
  }

  private long last() {
    return entries.isEmpty() ? base.index() : entries.lastKey();
  }

  @Override
  public Recovered recovered() {
    return recovered;
  }

  @Override
  public void append(List<Persist> changes) {
    for (Persist change : changes) {
      long from = change.truncateFrom() > 0 ? change.truncateFrom() : last() + 1;
      hardState = change.hardState().orElse(hardState);
      if (change.reset().isPresent()) {
        base = change.reset().get().position();
        baseTime = change.reset().get().time();
        from = 0;
      }
      journal.append(record(from, change.entries()));
      entries.tailMap(from).clear();
      change.entries().forEach(entry -> entries.put(entry.index(), entry));
    }
  }

  @Override
  public void force() {
    journal.force();
  }

  @Override
  public List<Entry> read(long from, long upTo, long maxBytes) {
    if (from <= base.index() || from > upTo || upTo > last()) {
      throw new StorageException.OutOfRange(from, upTo, base.index() + 1, last());
    }
    List<Entry> read = new ArrayList<>();
    long bytes = 0;
    for (Entry entry : entries.subMap(from, true, upTo, true).values()) {
      bytes += entry.size();
      if (bytes > maxBytes && !read.isEmpty()) {
        break;
      }
      read.add(entry);
    }
    return read;
  }

  @Override
  public void compact(Position upTo) {
    Entry newBase = entries.get(upTo.index());
    if (newBase != null) {
      base = upTo;
      baseTime = newBase.time();
      entries.headMap(upTo.index(), true).clear();
      journal.replace(record(0, entries.values()));
    }
  }

  @Override
  public void close() {
    try (lock) {
      journal.close();
    } catch (IOException e) {
      throw new StorageException.IoFailure("close", directory, e);
    }
  }
}

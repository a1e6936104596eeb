package dengine.engine.spi;

import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Position;
import dengine.raft.RecoveredLog;
import java.util.List;

/// The durable log of one node: one ordered stream of terms, votes, truncations and entries, and of
/// resets after a snapshot was received ([Effect.Persist#reset]).
///
/// It must store every entry up to [Entry#MAX_PAYLOAD_BYTES], whatever this node's own limits are:
/// a leader with other limits may have accepted it. Larger entries are never appended.
///
/// [#append], [#force] and [#compact] are called by the node's log thread only. [#read] may be
/// called by another thread at the same time. Every failure is fatal: after a [StorageException]
/// the engine stops the node and calls nothing but [#close] (rule S1: a sync that failed must not
/// be retried).
public interface LogStore extends AutoCloseable {

  /// The contents of the disk when the store was opened.
  ///
  /// @param hardState term and vote; the term is at least that of the last entry (rule D8)
  /// @param log the first index of each term, and the end of the log
  /// @param memberships the entries of kind [Entry.Kind#MEMBERSHIP] in it, ascending
  record Recovered(HardState hardState, RecoveredLog log, List<Entry> memberships) {
    /// Makes an unmodifiable copy of `memberships`.
    public Recovered {
      memberships = List.copyOf(memberships);
    }
  }

  /// The contents of the disk when the store was opened.
  Recovered recovered();

  /// Writes changes in order, in as few writes as possible. Afterwards the operating system has
  /// them; only [#force] makes them durable. Each change is atomic: after a crash, recovery finds a
  /// prefix of the changes, cut between two of them.
  ///
  /// @throws StorageException if the disk operation fails
  void append(List<Effect.Persist> changes) throws StorageException;

  /// Makes everything appended so far durable.
  ///
  /// @throws StorageException if the disk operation fails; then nothing may be assumed durable
  void force() throws StorageException;

  /// Reads consecutive entries from `from` to at most `upTo`. Stops after `maxBytes`
  /// ([Entry#size]), but returns at least one entry. Every record's checksum is verified (rule S4).
  ///
  /// @throws StorageException when the range is not in the log or a record is corrupt
  List<Entry> read(long from, long upTo, long maxBytes) throws StorageException;

  /// Allows the store to free the entries up to `upTo`, now or at a later call. A durable snapshot
  /// covers them (rule C5), and the engine does not read them any more. After a restart the log may
  /// begin anywhere between its old beginning and `upTo`. Called by the node's log thread.
  ///
  /// @throws StorageException if the disk operation fails
  void compact(Position upTo) throws StorageException;

  /// Closes the files without syncing them. An [#append] is not durable without [#force].
  @Override
  void close() throws StorageException;
}

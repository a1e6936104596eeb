package dengine.kv.memory;

import dengine.engine.spi.StorageException;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.RecordSink;
import dengine.kv.memory.Slabs.Slab;
import dengine.kv.rows.Prefetch;
import dengine.kv.rows.RowSlice;
import dengine.kv.rows.RowSpace;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Records with their version chains: a key's slot leads to its newest record, and each record to
/// the version before it, back to the oldest one that a reader may need.
///
/// Every search verifies the keys of the rows that it passes. Otherwise a flipped bit could hide a
/// row, or lead to an older version of it.
///
/// [#newest], [#visible], [#compareKey], [#prefetch], the verifications and [Cursor] are for any
/// thread, everything else for the writer thread.
final class VersionedRecords {

  /// Result of [#visible] when a record on the way was freed meanwhile: the reader starts again. A
  /// reader with a pin meets it only when the newest record has moved, others also when a version
  /// has become too old. It is an address of generation 0, which no slab has, so it leads nowhere.
  static final long GONE = 1;

  final Slabs slabs = new Slabs();
  final SlotTable slots = new SlotTable();

  private final Consumer<Throwable> corruption;

  /// @param corruption is told about a corrupt row before the access to it fails
  VersionedRecords(Consumer<Throwable> corruption) {
    this.corruption = corruption;
  }

  /// Verifies everything but the value, if the record is a row.
  void verifyKey(byte[] slab, int at) {
    if (RecordLayout.isChecked(slab, at) && !RowChecksums.hasIntactKey(slab, at)) {
      throw corrupt("key or header", at);
    }
  }

  /// Verifies the value of a record that a search has found, if it is a row.
  void verifyValue(byte[] slab, int at) {
    if (RecordLayout.isChecked(slab, at) && !RowChecksums.hasIntactValue(slab, at)) {
      throw corrupt("value", at);
    }
  }

  /// The key and the verified value of a record that a search has found, without a copy.
  RowSlice slice(byte[] slab, int at, boolean withValue) {
    int keyAt = at + RecordLayout.HEADER_BYTES;
    int keyEnd = keyAt + RecordLayout.keyLength(slab, at);
    if (withValue) {
      verifyValue(slab, at);
    }
    int valueAt = RecordLayout.valueAt(slab, at);
    int valueEnd = withValue ? valueAt + RecordLayout.valueLength(slab, at) : valueAt;
    return new RowSlice(slab, keyAt, keyEnd, slab, valueAt, valueEnd);
  }

  private StorageException corrupt(String part, int at) {
    var failure =
        new StorageException.Corrupt(
            Path.of("memory"),
            at,
            "the " + part + " of a service's row does not match its checksum",
            "check this machine's memory. If the node stops instead of repairing itself, restart"
                + " it, which rebuilds its state from the snapshot and the log");
    corruption.accept(failure);
    return failure;
  }

  /// The address of the slot's newest record if it is one of this key, otherwise [Slabs#NONE].
  long newest(int slot, byte[] key, int offset, int length) {
    long address = slots.get(slot);
    while (address != Slabs.NONE) {
      Slab slab = slabs.at(address);
      if (slab != null) {
        verifyKey(slab.bytes, Slabs.offset(address));
        boolean same = RecordLayout.hasKey(slab.bytes, Slabs.offset(address), key, offset, length);
        return same ? address : Slabs.NONE;
      }
      address = reload(slot, address);
    }
    return Slabs.NONE;
  }

  /// Follows a version chain from its newest record to the version that was the newest at a
  /// revision.
  ///
  /// @return its address; [Slabs#NONE] if the key did not exist; [#GONE]
  long visible(long newest, long revision) {
    long address = newest;
    do {
      Slab slab = slabs.at(address);
      if (slab == null) {
        return GONE;
      }
      int at = Slabs.offset(address);
      verifyKey(slab.bytes, at);
      if (RecordLayout.mod(slab.bytes, at) <= revision) {
        return RecordLayout.isTombstone(slab.bytes, at) ? Slabs.NONE : address;
      }
      address = RecordLayout.previous(slab.bytes, at);
    } while (address != Slabs.NONE);
    return Slabs.NONE;
  }

  /// [Prefetch]es the newest records in the first slots. Negative and free slots are skipped.
  void prefetch(int[] wanted, int count, int bytes) {
    long[] addresses = new long[count];
    for (int i = 0; i < count; i++) {
      addresses[i] = wanted[i] < 0 ? Slabs.NONE : slots.get(wanted[i]);
    }
    for (long address : addresses) {
      Slab slab = slabs.at(address);
      if (slab != null) {
        Prefetch.load(slab.bytes, Slabs.offset(address), bytes);
      }
    }
  }

  /// Compares the key in a slot that is in use with `key[offset, offset + length)`.
  int compareKey(int slot, byte[] key, int offset, int length) {
    long address = slots.get(slot);
    Slab slab = slabs.at(address);
    while (slab == null) {
      address = reload(slot, address);
      slab = slabs.at(address);
    }
    verifyKey(slab.bytes, Slabs.offset(address));
    return RecordLayout.compareKey(slab.bytes, Slabs.offset(address), key, offset, length);
  }

  private long reload(int slot, long address) {
    long now = slots.get(slot);
    if (now == address) {
      // A slab is freed only after every slot that pointed into it was changed.
      throw new IllegalStateException(
          "slot " + slot + " points into a freed slab: " + Long.toHexString(address));
    }
    return now;
  }

  /// Writes a version of a key and makes it the newest.
  ///
  /// @return its size in bytes
  int write(
      EncodedCommand command,
      int slot,
      boolean tombstone,
      long mod,
      long previous,
      long create,
      long version) {
    int size =
        tombstone
            ? RecordLayout.size(command.keyLength, 0, false)
            : RecordLayout.size(command.keyLength, command.valueLength, command.deadline != 0);
    Slab slab = slabs.withSpace(size);
    int at = slab.take(size);
    RecordLayout.writeRevisions(slab.bytes, at, mod, previous, create, version);
    RecordLayout.writeContent(slab.bytes, at, slot, tombstone, command);
    if (RowSpace.contains(command.bytes, command.keyAt, command.keyLength)) {
      RowChecksums.add(slab.bytes, at);
    }
    slots.set(slot, Slabs.address(slab, at));
    return size;
  }

  /// Copies the newest record of a key to another slab, so that its own can be freed.
  void relocate(Slab from, int at, int size) {
    Slab to = slabs.withSpace(size);
    int copy = to.take(size);
    System.arraycopy(from.bytes, at, to.bytes, copy, size);
    slots.set(RecordLayout.slot(from.bytes, at), Slabs.address(to, copy));
    slabs.superseded(from, size);
  }

  /// The key in a slot that is in use.
  byte[] key(int slot) {
    long address = slots.get(slot);
    byte[] slab = slabOfNewest(address).bytes;
    verifyKey(slab, Slabs.offset(address));
    return RecordLayout.key(slab, Slabs.offset(address));
  }

  /// The slab of a record that is the newest of its key: the writer never frees that one.
  Slab slabOfNewest(long address) {
    @Nullable Slab slab = slabs.at(address);
    if (slab == null) {
      throw new IllegalStateException("no slab at " + Long.toHexString(address));
    }
    return slab;
  }

  /// Records as they were at a pinned revision, one slot after the other. For one reader.
  final class Cursor {

    private final long revision;

    /// The record that [#moveTo] found.
    byte[] slab = {};

    int at;

    /// @param revision pinned for as long as the cursor is in use
    Cursor(long revision) {
      this.revision = revision;
    }

    /// Moves to the record of a slot. The ordered index of the same revision must have the slot, so
    /// the key has a value at the revision.
    void moveTo(int slot) {
      for (; ; ) {
        long newest = slots.get(slot);
        long address = visible(newest, revision);
        Slab found = slabs.at(address);
        if (found != null) {
          slab = found.bytes;
          at = Slabs.offset(address);
          return;
        }
        if (slots.get(slot) == newest) {
          // Only a record that moved can be missing, and then its slot changed first.
          throw new IllegalStateException(
              "slot " + slot + " has no value at pinned revision " + revision);
        }
      }
    }

    /// Hands the record to a digest or a stream.
    <E extends Exception> void passTo(RecordSink<E> sink) throws E {
      sink.add(
          slab,
          at + RecordLayout.HEADER_BYTES,
          RecordLayout.keyLength(slab, at),
          RecordLayout.valueLength(slab, at),
          RecordLayout.create(slab, at),
          RecordLayout.mod(slab, at),
          RecordLayout.version(slab, at),
          RecordLayout.deadline(slab, at));
    }
  }
}

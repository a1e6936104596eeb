package dengine.tables.fields;

import dengine.engine.spi.LogStore;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.machine.session.Envelope;
import dengine.machine.session.MachineName;
import dengine.machine.session.SessionTable;
import dengine.raft.Entry;
import dengine.raft.RecoveredLog;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UTFDataFormatException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Predicate;

/// Recognizes the data of a service with plain fields. No flag tells it from that of a custom state
/// machine, so this checks its structure, and the time of day that such a service stores.
public final class FieldsData {
  /// What to do with such data.
  public static final String MIGRATION =
      "move its data into a new cluster with PlainFields.read; see docs/plain-fields.md";

  /// The years 2004 to 2527, in milliseconds.
  private static final long MIN_TIME = 1L << 40;

  private static final long MAX_TIME = 1L << 44;

  /// Only elections and new consumers precede a service's first call.
  private static final int MAX_SEARCHED_ENTRIES = 10_000;

  private static final int READ_BYTES = 4096;

  private FieldsData() {}

  /// Like [MachineName#requireOwner], and also rejects the data of a service with plain fields that
  /// had the machine's name.
  ///
  /// @param isOwn whether the machine may have written a command; it gets the envelope's payload
  /// @throws StorageException.Inconsistent if the data is not the machine's
  public static void requireOwner(
      String name, StorageEngine storage, Path where, Predicate<byte[]> isOwn) {
    try {
      MachineName.requireOwner(name, storage, where);
    } catch (StorageException.Inconsistent ofOther) {
      throw isIn(storage, command -> false) ? rejection(where) : ofOther;
    }
    if (!name.equals(MachineName.STORE) && isIn(storage, isOwn)) {
      throw rejection(where);
    }
  }

  private static StorageException rejection(Path where) {
    return new StorageException.Inconsistent(
        ("the data in %s belongs to a service with plain fields, which this release no longer"
                + " runs; %s. Nothing was changed")
            .formatted(where.toAbsolutePath().normalize(), MIGRATION));
  }

  private static boolean isIn(StorageEngine storage, Predicate<byte[]> isOwn) {
    Optional<SnapshotStore.Snapshot> newest = storage.snapshots().latest();
    if (newest.isEmpty()) {
      return isInLog(storage.log(), isOwn);
    }
    try (var reading = storage.snapshots().open(newest.get().point().position())) {
      return isSnapshot(reading.stream());
    } catch (IOException | StorageException unreadable) {
      return false; // recovery reports that, if the machine needs the snapshot
    }
  }

  private static boolean isInLog(LogStore log, Predicate<byte[]> isOwn) {
    RecoveredLog range = log.recovered().log();
    long last = Math.min(range.lastIndex(), range.base().index() + MAX_SEARCHED_ENTRIES);
    for (long next = range.base().index() + 1; next <= last; ) {
      for (Entry entry : log.read(next, last, READ_BYTES)) {
        next++;
        if (entry.kind() != Entry.Kind.COMMAND || !Envelope.isIn(entry.payload())) {
          continue;
        }
        byte[] command = Envelope.commands(entry.payload()).getFirst();
        int kind = command.length == 0 ? 0 : command[0];
        if (kind < FieldsReplay.STAMP || kind > FieldsReplay.RESET_TIME) {
          return jsonOffset(command) > 0 && !isOwn.test(command);
        }
      }
    }
    return false;
  }

  /// Where the JSON begins in a call of such a service; 0 for any other command.
  public static int jsonOffset(byte[] command) {
    int kind = command.length == 0 ? 0 : command[0];
    int offset = 1 + (kind == FieldsReplay.LOCAL_CALL ? 1 : 5) * Long.BYTES;
    boolean isCall =
        (kind == FieldsReplay.LOCAL_CALL || kind == FieldsReplay.REMOTE_CALL)
            && offset < command.length
            && isTimeOfDay(ByteBuffer.wrap(command).getLong(1))
            && command[offset] == '{'
            && command[command.length - 1] == '}';
    return isCall ? offset : 0;
  }

  /// Says what has written a snapshot that is not the key-value store's.
  public static String describe(InputStream state) throws IOException {
    return isSnapshot(state)
        ? "a service with plain fields; restore it, and " + MIGRATION
        : "a custom state machine";
  }

  /// Whether such a service has written a snapshot, after at least one command.
  public static boolean isSnapshot(InputStream state) throws IOException {
    var in = new DataInputStream(new BufferedInputStream(state));
    try {
      if (MachineName.inSnapshot(in).isEmpty()) {
        return false;
      }
      new SessionTable(Integer.MAX_VALUE, 0, evicted -> {}).read(in);
      if (in.readByte() != FieldsReplay.SNAPSHOT_FORMAT) {
        return false;
      }
      long clusterTime = in.readLong();
      in.skipNBytes(Long.BYTES);
      int version = in.readInt();
      long now = in.readLong();
      if (version < 1 || !isTimeOfDay(now) || now < clusterTime + in.readLong()) {
        return false;
      }
      return skipMessages(in, in.readInt(), true) && skipEvents(in);
    } catch (EOFException | UTFDataFormatException ofOtherMachine) {
      return false;
    }
  }

  private static boolean skipEvents(DataInputStream in) throws IOException {
    long last = in.readLong();
    int count = in.readInt();
    return count <= last && skipMessages(in, count, false);
  }

  /// Returns whether all are JSON objects, as timers and events are.
  private static boolean skipMessages(DataInputStream in, int count, boolean areTimers)
      throws IOException {
    for (int i = 0; i < count; i++) {
      in.skipNBytes(areTimers ? in.readUnsignedShort() + 1L + Long.BYTES : 0);
      int length = in.readInt();
      if (length < 2 || in.readByte() != '{') {
        return false;
      }
      in.skipNBytes(length - 1);
    }
    return count >= 0;
  }

  private static boolean isTimeOfDay(long millis) {
    return MIN_TIME < millis && millis < MAX_TIME;
  }
}

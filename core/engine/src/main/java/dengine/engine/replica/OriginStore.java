package dengine.engine.replica;

import dengine.api.log.SafeLogger;
import dengine.engine.file.MetaRecords;
import dengine.engine.replica.StateOrigin.Stored;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import java.lang.System.Logger;
import java.nio.ByteBuffer;
import java.util.Optional;

/// Persists the [StateOrigin]. After startup, it is owned by the snapshot transfer thread.
///
/// Recovery restores a received snapshot as soon as it is durable, so its sender must be durable
/// first. The record holds both the current origin and that of the incoming snapshot, and the
/// snapshots on disk decide which one applies.
public final class OriginStore {

  private static final Logger LOG = SafeLogger.of(OriginStore.class.getName());
  private static final int UNKNOWN_SENDER = -1;
  private static final int ORIGIN_BYTES = 21;

  /// @param incoming [Stored#OWN] if there is no incoming snapshot
  private record Origins(Stored current, Stored incoming) {}

  private final int self;
  private final StorageEngine storage;
  private final MetaStore meta;
  private Origins origins;

  public OriginStore(int self, StorageEngine storage) {
    this.self = self;
    this.storage = storage;
    this.meta = storage.meta();
    origins = meta.stateOrigin().map(this::decode).orElse(new Origins(Stored.OWN, Stored.OWN));
    dropFailedTransfer();
    origins = new Origins(effective(), Stored.OWN);
  }

  /// The origin of the state that recovery would produce now.
  public Stored effective() {
    Stored incoming = origins.incoming;
    return incoming.sender() != 0 && newestSnapshot() >= incoming.index()
        ? incoming
        : origins.current;
  }

  /// Records the sender of a snapshot that is about to become durable.
  ///
  /// @throws StorageException if that fails, in which case the snapshot must not become durable
  public void receiving(int sender, long index) {
    write(new Origins(effective(), Stored.copy(sender, index)));
  }

  /// Forgets an incoming snapshot that did not become durable. Otherwise a later snapshot of this
  /// node's own state would be mistaken for it.
  public void dropFailedTransfer() {
    if (newestSnapshot() < origins.incoming.index()) {
      origins = new Origins(origins.current, Stored.OWN);
      update(origins.current);
    }
  }

  /// Records a change. A full disk must not stop the node, so a failure is only logged.
  public void update(Stored current) {
    // The event loop may not have heard of the incoming snapshot yet.
    Stored incoming = origins.incoming;
    try {
      write(new Origins(current, current.index() == incoming.index() ? Stored.OWN : incoming));
    } catch (StorageException failure) {
      LOG.log(Logger.Level.WARNING, "node=" + self + " event=origin-not-stored", failure);
    }
  }

  private long newestSnapshot() {
    return storage.snapshots().latest().map(it -> it.point().position().index()).orElse(0L);
  }

  private void write(Origins next) {
    meta.setStateOrigin(
        MetaRecords.encode(
            meta.incarnation(),
            2 * ORIGIN_BYTES,
            out -> {
              put(out, next.current);
              put(out, next.incoming);
            }));
    origins = next;
  }

  private Origins decode(byte[] bytes) {
    Optional<Origins> decoded =
        MetaRecords.decode(meta.incarnation(), bytes, in -> new Origins(get(in), get(in)));
    if (decoded.isPresent()) {
      return decoded.get();
    }
    LOG.log(
        Logger.Level.WARNING,
        "node=%d event=origin-corrupt detail=\"the state counts as an unconfirmed copy\""
            .formatted(self));
    return new Origins(Stored.copy(UNKNOWN_SENDER, newestSnapshot()), Stored.OWN);
  }

  private static void put(ByteBuffer out, Stored origin) {
    out.putInt(origin.sender()).putLong(origin.index());
    out.put((byte) (origin.tainted() ? 1 : 0)).putLong(origin.disputedIndex());
  }

  private static Stored get(ByteBuffer in) {
    return new Stored(in.getInt(), in.getLong(), in.get() != 0, in.getLong());
  }
}

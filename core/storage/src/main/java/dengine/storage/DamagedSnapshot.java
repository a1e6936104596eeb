package dengine.storage;

import dengine.engine.spi.StorageException;
import dengine.raft.Position;

/// A finished snapshot whose file is not what was written.
///
/// @param position the snapshot's position, as its file name says
/// @param damage what is wrong with the file, and at which offset
public record DamagedSnapshot(Position position, StorageException.Corrupt damage) {}

package dengine.engine.snapshot;

import dengine.engine.SnapshotOptions;
import dengine.engine.event.EventQueue;
import dengine.engine.spi.Clock;
import dengine.engine.spi.SnapshotStore;

/// The dependencies shared by the components that take, send and receive snapshots.
record SnapshotContext(
    int id,
    SnapshotStore store,
    SnapshotOptions options,
    Clock clock,
    EventQueue loop,
    SnapshotCounters counters,
    UnreadableSnapshots unreadable) {}

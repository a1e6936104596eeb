package dengine.engine.snapshot;

import dengine.engine.SnapshotOptions;
import dengine.engine.event.EventQueue;
import dengine.engine.spi.Clock;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StateMachine;

/// The dependencies shared by the components that take, send and receive snapshots.
record SnapshotContext(
    int id,
    SnapshotStore store,
    StateMachine machine,
    SnapshotOptions options,
    Clock clock,
    EventQueue loop,
    SnapshotCounters counters,
    UnreadableSnapshots unreadable) {}

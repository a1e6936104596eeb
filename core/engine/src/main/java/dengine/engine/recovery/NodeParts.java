package dengine.engine.recovery;

import dengine.engine.NodeOptions;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.Transport;
import dengine.raft.Membership;
import java.util.random.RandomGenerator;

/// Everything that a node is built from: identity, initial members, options, and the SPI
/// implementations.
public record NodeParts(
    MetaStore.Identity identity,
    Membership membership,
    StorageEngine storage,
    StateMachine stateMachine,
    Transport transport,
    NodeOptions options,
    Clock clock,
    Execution execution,
    RandomGenerator random,
    String address) {}

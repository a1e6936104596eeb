package dengine.grpc.peer;

import static dengine.api.spi.Arguments.require;

import dengine.raft.Entry;
import java.time.Duration;

/// The identity and listen address of a node, and the limits of its connections.
///
/// @param listen address to listen on, `host:port`; port 0 takes a free one
/// @param clusterId the cluster this node belongs to; connections from another one are rejected.
///     It is 0 for a node that listens before it knows its cluster
/// @param nodeId this node's number, at least 1
/// @param maxQueuedBytes the maximum number of bytes that wait for one peer; beyond it messages are
///     dropped
/// @param maxMessageBytes the maximum size in bytes of one received message, from peers and from
///     clients; must exceed the core's largest message by at least the largest request
/// @param maxCallsPerConnection the maximum number of concurrent calls of one connection; further
///     calls of a client wait
/// @param connectTimeout longest time until a peer must have accepted a connection
/// @param silenceTimeout the time within which a connected peer must respond to a check; after it,
///     the connection is closed
/// @param machine the kind of state machine; connections from a peer with another one are rejected
public record TransportOptions(
    String listen,
    long clusterId,
    int nodeId,
    long maxQueuedBytes,
    int maxMessageBytes,
    int maxCallsPerConnection,
    Duration connectTimeout,
    Duration silenceTimeout,
    MachineKind machine) {

  // Bytes of a message other than keys and values: ids, lengths, headers.
  private static final int ENVELOPE_BYTES = 64 << 10;

  public TransportOptions {
    require(nodeId >= 1, "nodeId", nodeId, ">= 1");
    require(maxQueuedBytes >= 1, "maxQueuedBytes", maxQueuedBytes, ">= 1");
    require(maxMessageBytes >= 1 << 16, "maxMessageBytes", maxMessageBytes, ">= 65536");
    require(maxCallsPerConnection >= 1, "maxCallsPerConnection", maxCallsPerConnection, ">= 1");
    require(connectTimeout.toMillis() >= 1, "connectTimeout", connectTimeout, ">= 1 ms");
    require(silenceTimeout.toMillis() >= 1, "silenceTimeout", silenceTimeout, ">= 1 ms");
  }

  /// The defaults for this node.
  public static TransportOptions of(String listen, long clusterId, int nodeId) {
    return new TransportOptions(
        listen,
        clusterId,
        nodeId,
        32L << 20,
        4 << 20,
        4096,
        Duration.ofSeconds(1),
        Duration.ofSeconds(2),
        MachineKind.STORE);
  }

  /// The same for a node of this cluster.
  TransportOptions withClusterId(long id) {
    return new TransportOptions(
        listen,
        id,
        nodeId,
        maxQueuedBytes,
        maxMessageBytes,
        maxCallsPerConnection,
        connectTimeout,
        silenceTimeout,
        machine);
  }

  /// The same with another bound on the bytes that wait for one peer.
  public TransportOptions withMaxQueuedBytes(long bytes) {
    return new TransportOptions(
        listen,
        clusterId,
        nodeId,
        bytes,
        maxMessageBytes,
        maxCallsPerConnection,
        connectTimeout,
        silenceTimeout,
        machine);
  }

  /// The same with a bound on a received message that no message of the core and no request
  /// exceeds, provided that all members are configured alike.
  ///
  /// @param message the maximum size in bytes of entries in one message
  /// @param request the maximum size in bytes of one request, and so of a single entry that exceeds
  ///     `message`
  public TransportOptions withCapacityFor(int message, int request) {
    int largest = Math.addExact(Math.addExact(message, ENVELOPE_BYTES), request);
    return new TransportOptions(
        listen,
        clusterId,
        nodeId,
        maxQueuedBytes,
        Math.max(largest, maxMessageBytes),
        maxCallsPerConnection,
        connectTimeout,
        silenceTimeout,
        machine);
  }

  /// The largest command that fits into a message which peers with these options accept in any
  /// case, including over gRPC.
  int maxCommandBytes() {
    return Math.min(maxMessageBytes - ENVELOPE_BYTES / 2, Entry.MAX_PAYLOAD_BYTES);
  }

  /// The largest frame to accept from a member. It does not depend on this node's request limit:
  /// the log may hold entries from a leader with a higher one.
  int maxPeerPacketBytes() {
    return Math.max(maxMessageBytes, Entry.MAX_PAYLOAD_BYTES + ENVELOPE_BYTES);
  }

  /// The same with other timeouts for the peers' connections.
  public TransportOptions withTimeouts(Duration connect, Duration silence) {
    return new TransportOptions(
        listen,
        clusterId,
        nodeId,
        maxQueuedBytes,
        maxMessageBytes,
        maxCallsPerConnection,
        connect,
        silence,
        machine);
  }

  /// The same for a node that runs this kind of state machine.
  public TransportOptions withMachine(MachineKind kind) {
    return new TransportOptions(
        listen,
        clusterId,
        nodeId,
        maxQueuedBytes,
        maxMessageBytes,
        maxCallsPerConnection,
        connectTimeout,
        silenceTimeout,
        kind);
  }
}

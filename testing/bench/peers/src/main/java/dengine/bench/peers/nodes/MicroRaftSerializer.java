package dengine.bench.peers.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStoreSerializer;
import java.nio.ByteBuffer;
import java.util.function.Function;

/// The serializer for MicroRaft's store, which leaves the format to the application. Entries and
/// snapshots are written in full as binary, and the rare other records as text. No node restarts,
/// so nothing is read.
final class MicroRaftSerializer implements RaftStoreSerializer {

  private record WriteOnly<T>(Function<T, byte[]> format) implements Serializer<T> {
    @Override
    public byte[] serialize(T value) {
      return format.apply(value);
    }

    @Override
    public T deserialize(byte[] bytes) {
      throw new UnsupportedOperationException("no node restarts");
    }
  }

  @Override
  public Serializer<LogEntry> logEntrySerializer() {
    return new WriteOnly<>(MicroRaftSerializer::entry);
  }

  @Override
  public Serializer<SnapshotChunk> snapshotChunkSerializer() {
    return new WriteOnly<>(MicroRaftSerializer::snapshot);
  }

  @Override
  public Serializer<RaftGroupMembersView> raftGroupMembersViewSerializer() {
    return new WriteOnly<>(MicroRaftSerializer::text);
  }

  @Override
  public Serializer<RaftEndpoint> raftEndpointSerializer() {
    return new WriteOnly<>(MicroRaftSerializer::text);
  }

  @Override
  public Serializer<RaftEndpointPersistentState> raftEndpointPersistentStateSerializer() {
    return new WriteOnly<>(MicroRaftSerializer::text);
  }

  @Override
  public Serializer<RaftTermPersistentState> raftTermPersistentState() {
    return new WriteOnly<>(MicroRaftSerializer::text);
  }

  private static byte[] entry(LogEntry entry) {
    byte[] operation =
        entry.getOperation() instanceof byte[] command ? command : text(entry.getOperation());
    return ByteBuffer.allocate(Long.BYTES + Integer.BYTES + operation.length)
        .putLong(entry.getIndex())
        .putInt(entry.getTerm())
        .put(operation)
        .array();
  }

  private static byte[] snapshot(SnapshotChunk chunk) {
    return Counter.encode((Long) chunk.getOperation());
  }

  private static byte[] text(Object value) {
    return value.toString().getBytes(UTF_8);
  }
}

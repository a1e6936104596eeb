package dengine.bench.peers.nodes;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// The state of one node of an engine that brings no store: a hash map. It belongs to the thread on
/// which the engine applies; any thread may read the number of writes.
final class MapState {

  /// The state after this many writes.
  record Snapshot(long writes, Map<Long, byte[]> entries) {}

  private final Map<Long, byte[]> entries = new HashMap<>();
  private final AtomicLong writes = new AtomicLong();

  static List<MapState> forEachNode() {
    return Stream.generate(MapState::new).limit(Nodes.COUNT).toList();
  }

  static List<Long> writes(List<MapState> states) {
    return states.stream().map(state -> state.writes.get()).toList();
  }

  /// Reads and applies a [Writes#command].
  void apply(ByteBuffer command) {
    long key = command.getLong();
    byte[] value = new byte[Writes.VALUE_BYTES];
    command.get(value);
    entries.put(key, value);
    writes.setRelease(writes.getPlain() + 1);
  }

  Snapshot snapshot() {
    return new Snapshot(writes.get(), new HashMap<>(entries));
  }

  void restore(Snapshot snapshot) {
    entries.clear();
    entries.putAll(snapshot.entries());
    writes.set(snapshot.writes());
  }
}

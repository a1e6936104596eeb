package dengine.bench.peers.nodes;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// The state that every engine replicates. A command is the amount to add, and its result is the
/// new value; both are encoded in eight bytes. Only the engine's apply thread changes the counter,
/// but any thread may read it.
final class Counter {

  /// The amount of every command, so that the value is the number of applied commands.
  static final long INCREMENT = 1;

  private final AtomicLong value = new AtomicLong();

  static List<Counter> forEachNode() {
    return Stream.generate(Counter::new).limit(Nodes.COUNT).toList();
  }

  static byte[] encode(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  static long decode(byte[] bytes) {
    return ByteBuffer.wrap(bytes).getLong();
  }

  /// Returns the new value.
  long add(long amount) {
    long sum = value.getPlain() + amount;
    value.setRelease(sum);
    return sum;
  }

  long value() {
    return value.get();
  }

  void restore(long snapshot) {
    value.set(snapshot);
  }
}

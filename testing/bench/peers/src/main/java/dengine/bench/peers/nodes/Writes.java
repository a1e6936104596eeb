package dengine.bench.peers.nodes;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.LongStream;

/// What every side writes. The arrays are shared and never changed.
final class Writes {

  static final int KEY_BYTES = Long.BYTES;
  static final int VALUE_BYTES = 256;
  static final int COMMAND_BYTES = KEY_BYTES + VALUE_BYTES;

  /// Random, so that no engine gains by compressing it.
  static final byte[] VALUE = randomValue();

  /// Spread over the key space, so that consecutive writes hit distant keys.
  private static final byte[][] KEYS =
      LongStream.range(0, 10_000)
          .mapToObj(i -> ByteBuffer.allocate(KEY_BYTES).putLong(i * 0x9e3779b97f4a7c15L).array())
          .toArray(byte[][]::new);

  private Writes() {}

  /// The key of the write with this number.
  static byte[] key(long number) {
    return KEYS[(int) (number % KEYS.length)];
  }

  /// The key and then the value, for engines that replicate bytes.
  static byte[] command(byte[] key) {
    byte[] command = Arrays.copyOf(key, COMMAND_BYTES);
    System.arraycopy(VALUE, 0, command, KEY_BYTES, VALUE_BYTES);
    return command;
  }

  private static byte[] randomValue() {
    byte[] value = new byte[VALUE_BYTES];
    new Random(7).nextBytes(value);
    return value;
  }
}

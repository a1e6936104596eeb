package dengine.testkit.simulation;

import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;

/// A simple state machine whose state depends on the order of its commands, on their time and on
/// its version. Some of its commands throw, and one needs version 2.
class Ledger implements SimpleStateMachine<Byte, Long> {

  private static final byte THROWS = 0;
  private static final byte NEW_IN_VERSION_2 = 1;

  long total;
  private long time;
  private int version;

  static Byte command(RandomGenerator random) {
    return (byte) random.nextInt(20);
  }

  long total() {
    return total;
  }

  @Override
  public Codec<Byte> codec() {
    return Codec.of(command -> new byte[] {command}, bytes -> bytes[0]);
  }

  @Override
  public void advance(long index, long timeMillis) {
    time = timeMillis;
  }

  @Override
  public Long apply(Byte command) {
    if (version < requiredVersion(command)) {
      throw new AssertionError("applied at version " + version);
    }
    if (command == THROWS) {
      throw new IllegalArgumentException("nothing to add");
    }
    total = total * 31 + command + time + version;
    return total;
  }

  @Override
  public void save(OutputStream out) throws IOException {
    new DataOutputStream(out).writeLong(total);
  }

  @Override
  public void load(InputStream in) throws IOException {
    total = new DataInputStream(in).readLong();
  }

  @Override
  public OptionalLong digest() {
    return OptionalLong.of(total);
  }

  @Override
  public int newestVersion() {
    return 2;
  }

  @Override
  public int requiredVersion(Byte command) {
    return command == NEW_IN_VERSION_2 ? 2 : 1;
  }

  @Override
  public void setVersion(int next) {
    version = next;
  }
}

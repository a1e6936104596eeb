package dengine.kv.command;

import dengine.api.Bytes;
import dengine.kv.encoding.BigEndian;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Writes the fields of a command, big-endian, into an array of exactly the right size.
final class Output {

  /// Null while the fields are only being measured.
  private final byte @Nullable [] target;

  private int position;

  private Output(byte @Nullable [] target) {
    this.target = target;
  }

  /// Runs `fields` twice: first to measure them, then to write them.
  static byte[] encode(Consumer<Output> fields) {
    Output measured = new Output(null);
    fields.accept(measured);
    byte[] encoded = new byte[measured.position];
    fields.accept(new Output(encoded));
    return encoded;
  }

  Output writeByte(int value) {
    if (target != null) {
      target[position] = (byte) value;
    }
    return advance(1);
  }

  Output writeShort(int value) {
    if (target != null) {
      BigEndian.SHORT.set(target, position, (short) value);
    }
    return advance(Short.BYTES);
  }

  Output writeInt(int value) {
    if (target != null) {
      BigEndian.INT.set(target, position, value);
    }
    return advance(Integer.BYTES);
  }

  Output writeLong(long value) {
    if (target != null) {
      BigEndian.LONG.set(target, position, value);
    }
    return advance(Long.BYTES);
  }

  /// Writes a length of two bytes, and the key.
  Output writeKey(Bytes key) {
    return writeShort(key.length()).write(key);
  }

  /// Writes a length of four bytes, and the value.
  Output writeValue(Bytes value) {
    return writeInt(value.length()).write(value);
  }

  /// Writes a length of four bytes, and the remaining bytes of the buffer without consuming them.
  Output writeValue(ByteBuffer value) {
    writeInt(value.remaining());
    if (target != null) {
      value.get(value.position(), target, position, value.remaining());
    }
    return advance(value.remaining());
  }

  private Output write(Bytes bytes) {
    if (target != null) {
      System.arraycopy(bytes.unsafeArray(), 0, target, position, bytes.length());
    }
    return advance(bytes.length());
  }

  private Output advance(int bytes) {
    position = Math.addExact(position, bytes);
    return this;
  }
}

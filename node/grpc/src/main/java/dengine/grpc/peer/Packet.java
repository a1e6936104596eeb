package dengine.grpc.peer;

import java.nio.ByteBuffer;

/// Bytes for a peer that are not written down yet. A stream has them written straight into the
/// buffer that the socket takes, so a leader makes no copy of an entry on its heap.
interface Packet {

  /// Number of bytes.
  int length();

  /// Writes all bytes at the position of a buffer, and moves it behind them.
  void writeTo(ByteBuffer out);

  /// The bytes in a new array.
  default byte[] toArray() {
    byte[] bytes = new byte[length()];
    writeTo(ByteBuffer.wrap(bytes));
    return bytes;
  }
}

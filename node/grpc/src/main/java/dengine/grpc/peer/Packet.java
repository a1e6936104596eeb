package dengine.grpc.peer;

import java.nio.ByteBuffer;

/// A packet for a peer that has not been serialized yet. It is written straight into the socket's
/// buffer, so a leader does not copy entries on its heap.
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

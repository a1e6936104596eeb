package dengine.engine.identity;

import dengine.raft.Message;
import dengine.raft.Position;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// A number that a node sends to a member's address, or the echo of that number. Responses travel
/// on a connection of their own, so only an echo shows which of the processes that claim to be the
/// member receives what is sent to it.
///
/// Like a status report, it travels as a chunk of a snapshot that does not exist.
record Challenge(long nonce, boolean isEcho) {

  private static final long MAGIC = 0x64656e676368616cL; // "dengchal"
  private static final int BYTES = Long.BYTES + 1;

  Message toMessage() {
    byte[] bytes = ByteBuffer.allocate(BYTES).putLong(nonce).put((byte) (isEcho ? 1 : 0)).array();
    return new Message.Transfer.Piece(0, Position.ORIGIN, MAGIC, 0, bytes);
  }

  /// Null if the message carries none.
  static @Nullable Challenge of(Message message) {
    if (message instanceof Message.Transfer.Piece chunk
        && chunk.fingerprint() == MAGIC
        && chunk.position().index() == 0
        && chunk.bytes().length >= BYTES) {
      ByteBuffer in = ByteBuffer.wrap(chunk.bytes());
      return new Challenge(in.getLong(), in.get() == 1);
    }
    return null;
  }
}

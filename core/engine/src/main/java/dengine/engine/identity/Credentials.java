package dengine.engine.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Optional;

/// What a node states about itself on each connection to a peer. It protects against mistakes, not
/// against attackers.
///
/// @param identity the identity of its cluster; 0 if it knows none
/// @param isFinal whether the node knows that the entry with that identity is committed
/// @param incarnation the incarnation of its disk
/// @param process distinguishes this start of the node from others, and from those of a copy
/// @param listedAt the index of its newest configuration if that lists its disk; otherwise
///     [#UNLISTED]
/// @param address its configured address; may be empty
public record Credentials(
    long identity, boolean isFinal, long incarnation, long process, long listedAt, String address) {

  /// The node's own log does not say that its disk is a member.
  public static final long UNLISTED = -1;

  /// Stands for a sender that states nothing, like releases up to 0.4.0.
  public static final Credentials ABSENT = new Credentials(0, false, 0, 0, UNLISTED, "");

  private static final int FIXED_BYTES = 4 * Long.BYTES + 1 + Short.BYTES;

  /// A configuration holds no longer address.
  private static final int MAX_ADDRESS_BYTES = 1024;

  public byte[] encode() {
    byte[] text = address.getBytes(UTF_8);
    int length = text.length <= MAX_ADDRESS_BYTES ? text.length : 0;
    return ByteBuffer.allocate(FIXED_BYTES + length)
        .putLong(identity)
        .put((byte) (isFinal ? 1 : 0))
        .putLong(incarnation)
        .putLong(process)
        .putLong(listedAt)
        .putShort((short) length)
        .put(text, 0, length)
        .array();
  }

  /// Empty if the bytes are malformed. Later releases may append fields.
  public static Optional<Credentials> decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      long identity = in.getLong();
      boolean isFinal = (in.get() & 1) != 0;
      long incarnation = in.getLong();
      long process = in.getLong();
      long listedAt = in.getLong();
      int length = Short.toUnsignedInt(in.getShort());
      if (incarnation == 0 || listedAt < UNLISTED || length > MAX_ADDRESS_BYTES) {
        return Optional.empty();
      }
      byte[] text = new byte[length];
      in.get(text);
      return Optional.of(
          new Credentials(
              identity, isFinal, incarnation, process, listedAt, new String(text, UTF_8)));
    } catch (BufferUnderflowException truncated) {
      return Optional.empty();
    }
  }
}

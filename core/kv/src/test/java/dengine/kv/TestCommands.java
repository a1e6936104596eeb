package dengine.kv;

import dengine.api.LeaseRequest;
import dengine.kv.access.Caller;
import dengine.kv.command.CommandEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// Puts headers in front of any bytes. It follows the documented format instead of using the
/// product's encoder, so the tests that use it notice if the format changes.
public final class TestCommands {

  private TestCommands() {}

  public static byte[] withCaller(Caller caller, byte[] command) {
    byte[] user = caller.user().getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(12 + user.length + command.length)
        .put(new byte[] {1, 5})
        .putShort((short) user.length)
        .put(user)
        .putLong(caller.generation())
        .put(command)
        .array();
  }

  public static byte[] deduplicated(long session, long number, long acknowledged, byte[] command) {
    return deduplicated(session, number, acknowledged, 0, command);
  }

  public static byte[] deduplicated(
      long session, long number, long acknowledged, long owner, byte[] command) {
    ByteBuffer encoded = ByteBuffer.allocate((owner == 0 ? 26 : 34) + command.length);
    encoded.put((byte) 1).put((byte) (owner == 0 ? 9 : 10));
    encoded.putLong(session).putLong(number).putLong(acknowledged);
    if (owner != 0) {
      encoded.putLong(owner);
    }
    return encoded.put(command).array();
  }

  public static byte[] leaseCommand(LeaseRequest request) {
    return CommandEncoder.PLAIN.lease(request);
  }
}

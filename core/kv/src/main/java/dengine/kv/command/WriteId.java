package dengine.kv.command;

import dengine.kv.encoding.ByteHash;
import java.nio.charset.StandardCharsets;

/// Identifies a deduplicated write in the log.
///
/// @param session the client's lease
/// @param number 1 for the first write of the session
/// @param acknowledged the client has the responses to all writes up to this number
/// @param owner identifies the user who writes, see [#ownerOf]; 0 for none
public record WriteId(long session, long number, long acknowledged, long owner) {

  /// The number that stands for a user; 0 for the empty name.
  public static long ownerOf(String user) {
    if (user.isEmpty()) {
      return 0;
    }
    byte[] name = user.getBytes(StandardCharsets.UTF_8);
    return ByteHash.of(0, name, 0, name.length) | 1;
  }
}

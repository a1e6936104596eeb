package dengine.kv.command;

import dengine.api.Bytes;
import dengine.api.expiry.Expiry;
import dengine.kv.encoding.EncodedCommand;

/// Writes the commands for one key, which [EncodedCommand] describes and reads.
final class KeyCodec {

  private KeyCodec() {}

  /// Writes everything before the values.
  ///
  /// @throws IllegalArgumentException if the format cannot carry the key or the time to live
  static Output writeHead(Output out, byte kind, Bytes key, Expiry expiry) {
    boolean expires = !(expiry instanceof Expiry.Never);
    // A length that overflows would come back as another key. The empty key holds the access rules,
    // which are never deleted and do not expire.
    if (key.length() > EncodedCommand.LONGEST_KEY
        || (key.length() == 0 && (kind == EncodedCommand.DELETE || expires))) {
      throw new IllegalArgumentException(
          "key bytes = " + key.length() + ", permitted: 1 to " + EncodedCommand.LONGEST_KEY);
    }
    if (EncodedCommand.isTooLong(expiry)) {
      throw new IllegalArgumentException(
          "ttl = " + expiry.encode() + " ms, permitted: 0 to " + EncodedCommand.LONGEST_TTL_MILLIS);
    }
    out.writeByte(EncodedCommand.VERSION)
        .writeByte(expires ? kind | EncodedCommand.WITH_TTL : kind)
        .writeKey(key);
    return expires ? out.writeLong(expiry.encode()) : out;
  }
}

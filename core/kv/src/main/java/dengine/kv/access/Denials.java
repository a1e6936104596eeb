package dengine.kv.access;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.PermissionDeniedException;
import dengine.api.log.Printable;
import dengine.api.log.SafeLogger;

/// Words the messages about missing permissions, for every protocol. An action is the rest of a
/// sentence that starts with "user ada may not".
public final class Denials {

  private Denials() {}

  /// An action, followed by the role or the permission that it requires.
  public static String requiring(String action, String requirement) {
    return action + ", which requires " + requirement;
  }

  /// The action of reading a key.
  public static String reading(Bytes key) {
    return "read " + text(key);
  }

  /// The action of reading a range.
  public static String reading(KeyRange keys) {
    return "read " + describe(keys);
  }

  static String writing(Bytes key) {
    return "write " + text(key);
  }

  static String writing(KeyRange keys) {
    return "write " + describe(keys);
  }

  private static String describe(KeyRange keys) {
    if (keys.equals(KeyRange.all())) {
      return "all keys";
    }
    if (keys.isOneKey()) {
      return text(keys.from());
    }
    if (keys.equals(KeyRange.prefix(keys.from()))) {
      return "all keys that start with \"" + text(keys.from()) + '"';
    }
    return "all keys from \"%s\" %s"
        .formatted(
            text(keys.from()), keys.to().map(end -> "up to \"" + text(end) + '"').orElse("on"));
  }

  private static String text(Bytes key) {
    return Printable.of(key.unsafeArray());
  }

  static PermissionDeniedException ofUser(Caller caller, String action) {
    return new PermissionDeniedException(
        SafeLogger.escape("user " + caller + " may not " + action));
  }

  static PermissionDeniedException ofUnknownCaller(String action) {
    return new PermissionDeniedException(
        SafeLogger.escape(
            "authenticate first, with a password or a certificate that names an existing user, to "
                + action),
        true);
  }
}

package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;

/// Builds the keys that recipes use: a `/kind/name/` prefix, with one key for each participant.
final class RecipeKeys {

  /// Leaves space for the participant within the maximum key length.
  private static final int LONGEST_NAME = 1024;

  private RecipeKeys() {}

  /// The prefix of something that a user has named. No name's prefix begins with another's.
  static String prefix(String kind, String name) {
    return "/" + kind + "/" + segment(name) + "/";
  }

  /// The name as one part of a key between slashes.
  static String segment(String name) {
    if (name.isEmpty() || Bytes.of(name).length() > LONGEST_NAME) {
      throw new InvalidRequestException(
          "name bytes", Bytes.of(name).length(), "1 to " + LONGEST_NAME);
    }
    return name.replace("%", "%25").replace("/", "%2F");
  }

  /// A key or a prefix as the value of a log field. Names may contain spaces and quotes.
  static String quoted(Bytes key) {
    return '"' + key.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  /// The name that a part of a key stands for.
  static String name(String segment) {
    return segment.replace("%2F", "/").replace("%25", "%");
  }
}

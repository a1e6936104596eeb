package dengine.server.config;

import java.util.Objects;
import java.util.Optional;
import org.tomlj.Toml;

/// One setting of a server.
///
/// @param key its name in the file, with dots: `raft.election.election_timeout_min`
/// @param type reads and checks its value
/// @param defaultValue empty if there is none, or if it follows from other settings
/// @param meaning a description of one line; without a default it says what applies instead
record Setting<T>(String key, ValueType<T> type, Optional<T> defaultValue, String meaning) {

  /// Reads a value that [ValueType#toml] has written.
  T fromToml(String text) {
    if (defaultValue.map(type::toml).filter(text::equals).isPresent()) {
      return defaultValue.orElseThrow(); // loading the parser would slow down every start
    }
    try {
      return type.parse(Objects.requireNonNull(Toml.parse("v = " + text).get("v"), key));
    } catch (ValueType.InvalidValue e) {
      throw new IllegalArgumentException(
          key + " = " + text + "; permitted: " + type.permitted(), e);
    }
  }
}

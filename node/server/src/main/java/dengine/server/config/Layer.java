package dengine.server.config;

import java.util.LinkedHashMap;
import java.util.Map;

/// The settings of one source, such as a file or the environment: unparsed values by key, each with
/// its origin. Every key is one of [Settings]; the values are not checked yet.
final class Layer {

  /// A value as the source has it.
  record RawValue(Object value, Origin origin) {}

  private final Map<String, RawValue> values = new LinkedHashMap<>();

  void put(String key, Object value, Origin origin) {
    values.put(key, new RawValue(value, origin));
  }

  Map<String, RawValue> values() {
    return values;
  }
}

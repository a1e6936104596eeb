package dengine.operations.http;

import dengine.api.Bytes;
import java.util.Map;

/// A POST request.
///
/// @param headers by lowercase name
public record HttpPost(HttpQuery query, Map<String, String> headers, Bytes body) {

  /// The maximum size of a body.
  public static final int MAX_BODY_BYTES = 2 << 20;
}

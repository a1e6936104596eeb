package dengine.operations.http;

import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;

/// An HTTP request without its body.
///
/// @param parameters the first value of each query parameter
/// @param authorization the header of that name
/// @param host the header of that name: the client's name for this server
/// @param client where the request comes from
public record HttpQuery(
    String path,
    Map<String, String> parameters,
    Optional<String> authorization,
    String host,
    InetAddress client) {

  /// A parameter; empty text if it is absent.
  public String parameter(String name) {
    return parameters.getOrDefault(name, "");
  }
}

package dengine.server.http;

import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;

/// What somebody asks for over HTTP.
///
/// @param parameters the first of each name, from behind the path
/// @param authorization the header of that name
/// @param host the header of that name: how the client calls this server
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

package dengine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// An instance's address in the service registry: `https://10.0.0.7:8443?zone=a`. The scheme and
/// the metadata are optional, so the plain `host:port` of other applications is valid too.
record InstanceAddress(boolean secure, String host, int port, Map<String, String> metadata) {

  private static final Pattern FORMAT =
      Pattern.compile("(?:(https?)://)?([\\w.-]+|\\[[\\w:.%]+]):(\\d{1,5})/?(?:\\?(.+))?");

  InstanceAddress {
    host = bracketed(host);
  }

  /// The host as in a URL, with brackets around an IPv6 address.
  static String bracketed(String host) {
    return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
  }

  /// Throws `IllegalArgumentException` if the text has another format.
  static InstanceAddress parse(String text) {
    Matcher parts = FORMAT.matcher(text);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new IllegalArgumentException(text + " is not [http[s]://]host:port[?name=value&...]");
    }
    Map<String, String> metadata = new LinkedHashMap<>();
    if (parts.group(4) != null) {
      for (String entry : parts.group(4).split("&", -1)) {
        String[] pair = entry.split("=", 2);
        metadata.put(
            URLDecoder.decode(pair[0], UTF_8),
            pair.length == 2 ? URLDecoder.decode(pair[1], UTF_8) : "");
      }
    }
    return new InstanceAddress(
        "https".equals(parts.group(1)), parts.group(2), Integer.parseInt(parts.group(3)), metadata);
  }

  String format() {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    metadata.forEach(
        (name, value) ->
            query.add(URLEncoder.encode(name, UTF_8) + "=" + URLEncoder.encode(value, UTF_8)));
    return (secure ? "https://" : "http://") + host + ":" + port + query;
  }
}

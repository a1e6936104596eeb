package dengine.operations.http;

/// An HTTP response.
///
/// @param status the HTTP status
/// @param type the media type of the body
public record HttpReply(int status, String type, String body) {

  /// What Prometheus expects of metrics; everything else takes it for plain text.
  private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

  /// Plain text.
  public static HttpReply text(int status, String body) {
    return new HttpReply(status, TEXT, body);
  }

  /// The response of a probe that succeeds.
  public static HttpReply yes(String body) {
    return text(200, body + "\n");
  }

  /// The response of a probe that fails.
  public static HttpReply no(String body) {
    return text(503, body + "\n");
  }
}

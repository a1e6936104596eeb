package dengine.grpc.peer;

/// Thrown when bytes from a peer are not a valid packet. They were corrupted in transit, or sent by
/// another application.
final class MalformedPacketException extends Exception {

  private static final long serialVersionUID = 1L;

  MalformedPacketException(String message) {
    super(message);
  }

  MalformedPacketException(String message, Throwable cause) {
    super(message, cause);
  }
}

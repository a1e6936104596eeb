package dengine.grpc.call;

/// A client request whose latency is measured.
public interface TimedRequest {
  /// The protocols of a client port. etcd's includes its JSON gateway.
  enum Protocol {
    NATIVE,
    ETCD
  }

  /// The protocol that the request arrived in.
  Protocol protocol();

  /// Whether the request goes through the log.
  boolean isWrite();

  /// Log fields for the user, call, key prefix and result. Too expensive for every request.
  String describe();
}

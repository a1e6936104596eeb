package dengine.grpc.admin;

/// An [dengine.api.Admin] that can make a linearizable read without knowing the state machine.
public interface ReadIndexSource {

  /// Returns an applied index that covers every write acknowledged before this call. Blocks until a
  /// majority has confirmed the leader, or until the admin's deadline.
  long readIndex();
}

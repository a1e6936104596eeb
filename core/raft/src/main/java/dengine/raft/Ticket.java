package dengine.raft;

import org.jetbrains.annotations.ApiStatus;

/// Identifies a request. The host passes any object of its own, and the core returns it with the
/// response. There is one response to each request: [Effect.Accept] or [Effect.Refuse], and for a
/// read [Effect.ServeReads] or [Effect.Refuse].
public interface Ticket {

  /// For a read, the peer that requested it while that peer was in the given term; otherwise 0. The
  /// read must have begun before the peer created its request (rule R8).
  ///
  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings({"exports", "InvalidBlockTag"})
  default int requesterIn(long term) {
    return 0;
  }
}

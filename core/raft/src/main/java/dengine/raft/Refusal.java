package dengine.raft;

/// Why the core rejected a request. In every case it has written nothing to the log.
public sealed interface Refusal {

  /// This node is not the leader.
  ///
  /// @param leader id of the leader as far as known, or 0
  record NotLeader(int leader) implements Refusal {}

  /// There are too many unapplied bytes or waiting reads.
  ///
  /// @param what name of the limit in [RaftOptions], for the error message
  record Overloaded(String what) implements Refusal {}

  /// A leadership transfer is in progress. There will be a new leader shortly.
  record Transferring(int to) implements Refusal {}

  /// Another membership change is in progress, or the leader does not know yet whether there is one
  /// (rule M1). The request may be retried shortly.
  record ChangeInProgress(String what) implements Refusal {}

  /// After the change the cluster would have no quorum, or might lose it at once.
  record WouldLoseQuorum(String why) implements Refusal {
    /// The only such refusal that waiting does not resolve.
    public static final WouldLoseQuorum NO_VOTER_LEFT =
        new WouldLoseQuorum("no voter would be left");
  }

  /// The command exceeds the maximum entry size.
  ///
  /// @param bytes its size
  /// @param most the limit, at most [Entry#MAX_PAYLOAD_BYTES]
  record TooLarge(int bytes, int most) implements Refusal {}

  /// The request is not possible in this configuration.
  record Invalid(String why) implements Refusal {
    /// The target of a leadership transfer did not take over in time.
    public static final Invalid TRANSFER_TIMED_OUT = new Invalid("the transfer timed out");
  }

  /// The node has stopped, for instance because its log failed.
  record Stopped() implements Refusal {}
}

package dengine.embedded;

/// An initial member of the cluster and its address.
///
/// @param id its node id, at least 1
/// @param address `host:port` for peers and clients; empty only for a single node that opens no
///     port
/// @param learner whether it receives the log without a vote
public record MemberAddress(int id, String address, boolean learner) {
  /// Throws [IllegalArgumentException] if `id` is less than 1.
  public MemberAddress {
    if (id < 1) {
      throw new IllegalArgumentException("member id = " + id + ", permitted: >= 1");
    }
  }

  /// Creates a voting member.
  public static MemberAddress voter(int id, String address) {
    return new MemberAddress(id, address, false);
  }
}

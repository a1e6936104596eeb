package dengine.api;

/// A node to be added with [Admin#add]. It always joins as a learner; the factory method determines
/// its final role: [#voter], [#readOnly] or [#replacing].
///
/// @param id the node's id, at least 1; no other running node may use it
/// @param address where the other members reach it, `host:port`
/// @param readOnly whether it stays a learner permanently
/// @param incarnation the random number that was written when its disk was set up; 0 if unknown:
///     the node then sends it when it first connects
/// @param replaces the member that is removed in the step that makes this node a voter; 0 for none
public record NewMember(int id, String address, boolean readOnly, long incarnation, int replaces) {

  /// The maximum length of an address, in bytes.
  public static final int MAX_ADDRESS_BYTES = 1024;

  /// Throws [InvalidRequestException] if the id or the address is invalid, or if `replaces` is
  /// negative, equals `id`, or is combined with `readOnly`.
  public NewMember {
    require(id >= 1, "id", id, ">= 1");
    require(!address.isEmpty(), "address", "\"\"", "host:port");
    require(
        address.length() <= MAX_ADDRESS_BYTES / 3,
        "address",
        address.length() + " characters",
        "at most " + MAX_ADDRESS_BYTES / 3);
    require(replaces >= 0 && replaces != id, "replaces", replaces, "another node's id, 0 for none");
    require(
        !readOnly || replaces == 0,
        "replaces",
        replaces,
        "0 if readOnly is set: a node that never gets a vote cannot replace a member");
  }

  /// A node that becomes a voter once it has caught up.
  ///
  /// @param address where the other members reach it, `host:port`
  public static NewMember voter(int id, String address) {
    return new NewMember(id, address, false, 0, 0);
  }

  /// A node that stays a learner: it receives the log and serves `EVENTUAL` reads, without a vote.
  ///
  /// @param address where the other members reach it, `host:port`
  public static NewMember readOnly(int id, String address) {
    return new NewMember(id, address, true, 0, 0);
  }

  /// A node that replaces a member, dead or alive: once it has caught up, one step makes it a voter
  /// and removes the old member. [Admin#replace] adds such a node and waits for that step.
  ///
  /// @param oldId the member to be removed
  /// @param address where the other members reach the new node, `host:port`
  public static NewMember replacing(int oldId, int id, String address) {
    if (oldId < 1) {
      throw new InvalidRequestException("old id", oldId, ">= 1");
    }
    return new NewMember(id, address, false, 0, oldId);
  }

  private static void require(boolean holds, String name, Object value, String permitted) {
    if (!holds) {
      throw new InvalidRequestException(name, value, permitted);
    }
  }
}

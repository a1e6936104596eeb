package dengine.recipes;

import dengine.api.Bytes;

/// The leadership of a group, won in a [LeaderElection]. Closing it lets the next candidate lead.
public final class Leadership extends Holding {

  Leadership(OwnedKey place) {
    super(place);
  }

  /// What the group is told of its leader, an address for instance.
  public String value() {
    return place.value().text();
  }

  /// Tells the group something else. The leadership goes on.
  ///
  /// @throws dengine.api.ClosedException if this program does not lead any more
  /// @throws dengine.api.OutcomeUnknownException if the cluster did not answer in time: the group
  ///     may
  ///     see either value
  public void proclaim(String value) {
    place.replace(Bytes.of(value));
  }
}

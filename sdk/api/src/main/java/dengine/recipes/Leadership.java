package dengine.recipes;

import dengine.api.Bytes;

/// The leadership of a group, won in a [LeaderElection]. Closing it lets the next candidate lead.
public final class Leadership extends Holding {

  Leadership(OwnedKey place) {
    super(place);
  }

  /// The value that this leader has published, such as an address.
  public String value() {
    return place.value().text();
  }

  /// Publishes a new value without giving up leadership.
  ///
  /// @throws dengine.api.ClosedException if this process is no longer the leader
  /// @throws dengine.api.OutcomeUnknownException if the cluster did not respond in time: the group
  ///     may see either value
  public void proclaim(String value) {
    place.replace(Bytes.of(value));
  }
}

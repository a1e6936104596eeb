package dengine.engine;

import dengine.raft.Membership;

/// The members of the cluster, as one node knows them.
///
/// @param index of its entry in the log; 0 for a configuration without an entry: the one that the
///     cluster was founded with, or the one that a node was configured with and has yet to found
/// @param membership the members; [Membership#NONE] on a node that has yet to join
/// @param committed whether it is final: an uncommitted configuration may still be rolled back
public record Configuration(long index, Membership membership, boolean committed) {

  /// Whether these members have yet to found their cluster, as a new one or from a backup: the
  /// cluster does nothing before all of them have been reachable and have agreed on their disks.
  public boolean isYetToBeFounded() {
    return index == 0 && !committed && !membership.equals(Membership.NONE);
  }
}

package dengine.engine;

import dengine.raft.Membership;

/// The cluster membership as seen by one node.
///
/// @param index the index of its log entry; 0 for the initial configuration, which has no entry,
///     both before and after the cluster is bootstrapped
/// @param membership the members; [Membership#NONE] on a node that has yet to join
/// @param committed whether it is final: an uncommitted configuration may still be rolled back
public record Configuration(long index, Membership membership, boolean committed) {

  /// Whether the cluster still has to be bootstrapped, from scratch or from a backup. It does
  /// nothing until all initial members have been reachable and have agreed on their disks.
  public boolean isYetToBeFounded() {
    return index == 0 && !committed && !membership.equals(Membership.NONE);
  }
}

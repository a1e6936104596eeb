package dengine.raft;

import org.jetbrains.annotations.ApiStatus;

/// What is known about the state of a member's state machine, from worst to best.
@ApiStatus.Internal
public enum Fitness {
  /// It is being replaced, and the member serves no requests.
  REPAIRING,
  /// It is wrong, but the member may still serve requests.
  DIVERGED,
  /// Nothing is known to be wrong with it.
  HEALTHY
}

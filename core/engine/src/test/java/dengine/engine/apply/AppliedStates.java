package dengine.engine.apply;

import dengine.engine.SnapshotOptions;
import dengine.raft.Membership;
import dengine.raft.Position;

/// Creates [AppliedState]s for tests.
public final class AppliedStates {

  private AppliedStates() {}

  /// Nothing is applied.
  static AppliedState nothing() {
    return upTo(0);
  }

  /// Everything up to this index is applied; node 1 is the only member.
  public static AppliedState upTo(long index) {
    Position position = index == 0 ? Position.ORIGIN : new Position(index, 1);
    return new AppliedState(position, 0, Membership.of(1), 0, 0, SnapshotOptions.DEFAULT);
  }
}

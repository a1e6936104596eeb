package dengine.testkit.simulation.machine;

import dengine.engine.spi.SnapshotStore;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import dengine.testkit.simulation.scenario.InjectedBug;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Wraps a correct snapshot store to inject a bug.
final class BuggySnapshots implements SnapshotStore {

  private final InjectedBug bug;
  private final SnapshotStore inner;
  private final Membership initialMembers;
  private final Map<String, StalePartsWriter.Added> added = new HashMap<>();
  private @Nullable Position opened;
  private int transfers;

  BuggySnapshots(InjectedBug bug, SnapshotStore inner, Membership initialMembers) {
    this.bug = bug;
    this.inner = inner;
    this.initialMembers = initialMembers;
  }

  @Override
  public List<Snapshot> list() {
    return inner.list();
  }

  @Override
  public Writing create(SnapshotPoint point) {
    return inner.create(recorded(point));
  }

  @Override
  public Optional<WritingParts> createParts(
      SnapshotPoint point, UnaryOperator<OutputStream> throttle) {
    Optional<WritingParts> writing = inner.createParts(recorded(point), throttle);
    return bug == InjectedBug.STALE_PART_IS_REUSED
        ? writing.map(it -> new StalePartsWriter(it, added, transfers))
        : writing;
  }

  @Override
  public void requireSpace(long bytes) {
    inner.requireSpace(bytes);
  }

  private SnapshotPoint recorded(SnapshotPoint point) {
    boolean stale =
        bug == InjectedBug.SNAPSHOT_HAS_THE_FOUNDERS_ONLY
            && !initialMembers.equals(Membership.NONE);
    return stale
        ? new SnapshotPoint(point.position(), point.time(), initialMembers, point.membershipIndex())
        : point;
  }

  @Override
  public Reading open(Position position) {
    if (bug == InjectedBug.INSTALLS_AN_OLDER_SNAPSHOT) {
      return inner.open(inner.list().getFirst().point().position());
    }
    Position first = opened;
    if (bug == InjectedBug.INSTALLS_THE_FIRST_SNAPSHOT_AGAIN
        && first != null
        && inner.list().stream().anyMatch(it -> it.point().position().equals(first))) {
      return inner.open(first);
    }
    opened = position;
    return inner.open(position);
  }

  @Override
  public Receiving receive(Snapshot wanted) {
    transfers++;
    return inner.receive(wanted);
  }

  @Override
  public void retain(int count) {
    inner.retain(count);
  }
}

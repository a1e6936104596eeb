package dengine.engine.recovery;

import static dengine.engine.recovery.RecoveryFixture.command;
import static dengine.engine.recovery.RecoveryFixture.persist;
import static dengine.engine.recovery.RecoveryFixture.point;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.MemoryStorage;
import dengine.engine.Persistence;
import dengine.engine.spi.StorageException;
import dengine.raft.Membership;
import dengine.raft.Position;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// When a state machine's own state is kept, rebuilt or rejected.
final class StateMachineRecoveryTest {

  private static final Membership THREE = Membership.of(1, 2, 3);

  private final RecoveryFixture found = new RecoveryFixture();
  private final MemoryStorage disk = found.disk;
  private final RecoveryFixture.Machine machine = found.machine;

  StateMachineRecoveryTest() {
    found.persistence = new Persistence.MemFirst(Duration.ofMillis(50));
  }

  @Test
  void aStateAheadOfItsLogThatCannotBeDiscardedIsRejectedWithAdvice() {
    disk.found(THREE);
    machine.applied = 5;
    machine.discards = false;

    assertThatThrownBy(() -> begin(THREE))
        .isInstanceOf(StorageException.Inconsistent.class)
        .hasMessageContaining("the state of a machine does not match the log of node 1")
        .hasMessageContaining("applied up to 5, but the log ends at 0")
        .hasMessageContaining("cannot discard its state automatically: move the state directory")
        .hasMessageContaining("rebuilt from the log");
  }

  @Test
  void aStateAheadOfItsLogIsDiscardedAndRebuiltFromSnapshotAndLog() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3), command(4))));
    disk.snapshots.add(point(2, 1, THREE, 0), new byte[] {2}, 0);
    machine.applied = 5;

    NodeRecovery recovery = begin(THREE);

    assertThat(machine.discarded).isEqualTo(1);
    assertThat(machine.restored).containsExactly("2 at 2 term 1 time 200");
    assertThat(recovery.start().appliedIndex()).isEqualTo(2);
    assertThat(recovery.start().log().lastIndex()).isEqualTo(4);
    assertThat(recovery.applied().point()).contains(point(2, 1, THREE, 0));
    assertThat(disk.snapshots.open.get()).isZero();
  }

  @Test
  void aStateAheadOfItsLogIsRebuiltFromTheLogAloneIfThereIsNoSnapshot() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    machine.applied = 3;

    NodeRecovery recovery = begin(THREE);

    assertThat(machine.discarded).isEqualTo(1);
    assertThat(recovery.start().appliedIndex()).isZero();
    assertThat(recovery.start().log().lastIndex()).isEqualTo(2);
  }

  /// As after a power cut with `MemFirst`: the synced part of the log is older than both.
  @Test
  void aStateAheadOfBothIsRebuiltFromASnapshotAheadOfTheLog() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    disk.snapshots.add(point(9, 1, THREE, 0), new byte[] {9}, 0);
    machine.applied = 12;

    NodeRecovery recovery = begin(THREE);

    assertThat(machine.discarded).isEqualTo(1);
    assertThat(machine.restored).containsExactly("9 at 9 term 1 time 900");
    assertThat(recovery.start().appliedIndex()).isEqualTo(9);
    assertThat(recovery.start().log().base()).isEqualTo(new Position(9, 1));
  }

  @Test
  void aStateAtASnapshotThatIsAheadOfTheLogIsKept() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    disk.snapshots.add(point(9, 1, THREE, 0), new byte[] {9}, 0);
    machine.applied = 9;
    machine.term = 1;
    machine.time = 900;

    NodeRecovery recovery = begin(THREE);

    assertThat(machine.discarded).isZero();
    assertThat(machine.restored).isEmpty();
    assertThat(recovery.start().appliedIndex()).isEqualTo(9);
    assertThat(recovery.start().log().base()).isEqualTo(new Position(9, 1));
  }

  @Test
  void aStateWhoseLastEntryIsNotTheLogsIsDiscarded() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3))));
    machine.applied = 2;
    machine.term = 4;

    assertThat(begin(THREE).start().appliedIndex()).isZero();
    assertThat(machine.discarded).isEqualTo(1);
  }

  /// A log that was reset to an older copy may reach the same index in the same term again.
  @Test
  void aStateWhoseLastEntryHasAnotherTimeInTheLogIsDiscarded() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3))));
    machine.applied = 2;
    machine.term = 1;
    machine.time = 201;

    assertThat(begin(THREE).start().appliedIndex()).isZero();
    assertThat(machine.discarded).isEqualTo(1);
  }

  @Test
  void aStateWhoseLastEntryIsTheLogsIsKept() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3))));
    machine.applied = 2;
    machine.term = 1;
    machine.time = 200;

    assertThat(begin(THREE).start().appliedIndex()).isEqualTo(2);
    assertThat(machine.discarded).isZero();
  }

  @Test
  void aStateThatStandsAtTheSnapshotInAnotherTermIsReplaced() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3))));
    disk.snapshots.add(point(2, 1, THREE, 0), new byte[] {2}, 0);
    machine.applied = 2;
    machine.term = 3;

    assertThat(begin(THREE).start().appliedIndex()).isEqualTo(2);
    assertThat(machine.discarded).isEqualTo(1);
    assertThat(machine.restored).containsExactly("2 at 2 term 1 time 200");
  }

  @Test
  void aStateOfAnotherNodeOrDirectoryIsDiscarded() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    machine.applied = 2;
    machine.term = 1;
    machine.owner = "node 2 of cluster 7 in 42";

    assertThat(begin(THREE).start().appliedIndex()).isZero();
    assertThat(machine.discarded).isEqualTo(1);
    assertThat(machine.asked).containsExactly("node 1 of cluster 7 in 42");
  }

  /// The snapshot replaces the whole state, so its owner does not matter.
  @Test
  void aStateBehindTheSnapshotIsReplacedEvenIfItBelongsToAnotherNode() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3))));
    disk.snapshots.add(point(3, 1, THREE, 0), new byte[] {3}, 0);
    machine.applied = 2;
    machine.term = 4;
    machine.owner = "node 2 of cluster 7 in 42";
    machine.discards = false;

    assertThat(begin(THREE).start().appliedIndex()).isEqualTo(3);
    assertThat(machine.restored).containsExactly("3 at 3 term 1 time 300");
  }

  @Test
  void aSnapshotThatCannotBeReadCostsTheStateNothing() {
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    disk.snapshots.add(point(2, 1, THREE, 0), new byte[] {9}, 0);
    disk.snapshots.corrupt = true;
    machine.applied = 5;

    assertThatThrownBy(() -> begin(THREE)).isInstanceOf(StorageException.Corrupt.class);
    assertThat(machine.discarded).isZero();
  }

  /// No crash does that: the log has lost synced entries, and the state is the only evidence.
  @Test
  void withDiskFirstAStateAheadOfItsLogIsRejectedAndKept() {
    found.persistence = new Persistence.DiskFirst();
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    machine.applied = 5;

    assertThatThrownBy(() -> begin(THREE))
        .isInstanceOf(StorageException.Inconsistent.class)
        .hasMessageContaining("a machine does not match the log of node 1 of cluster 7")
        .hasMessageContaining("applied up to 5, but the log ends at 2")
        .hasMessageContaining("replace it with an empty one")
        .hasMessageContaining("move the state directory (not the log directory) aside");
    assertThat(machine.discarded).isZero();
  }

  @Test
  void withDiskFirstAStateOfAnotherHistoryIsRejectedAndKept() {
    found.persistence = new Persistence.DiskFirst();
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2), command(3))));
    machine.applied = 2;
    machine.term = 4;

    assertThatThrownBy(() -> begin(THREE))
        .isInstanceOf(StorageException.Inconsistent.class)
        .hasMessageContaining("it applied entry 2 with term 4");
    assertThat(machine.discarded).isZero();
  }

  /// Such a state says nothing about this log.
  @Test
  void withDiskFirstAStateOfAnotherNodeIsDiscarded() {
    found.persistence = new Persistence.DiskFirst();
    disk.found(THREE);
    disk.append(List.of(persist(1, command(2))));
    machine.applied = 5;
    machine.owner = "node 1 of cluster 7 in 41";

    assertThat(begin(THREE).start().appliedIndex()).isZero();
    assertThat(machine.discarded).isEqualTo(1);
  }

  private NodeRecovery begin(Membership initial) {
    return found.begin(initial);
  }
}

package dengine.raft;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Each test makes a call that only a bug in the core or its host could make.
final class InvariantTest {

  private static final Membership MEMBERS = Membership.of(1, 2, 3);

  private final RaftState state =
      new RaftState(
          new Raft.Start(1, MEMBERS, new HardState(3, 2), RecoveredLog.EMPTY, 0),
          RaftOptions.DEFAULT,
          new Random(1),
          0);

  @BeforeEach
  void commitTwoOfThreeEntries() {
    state.append(0, List.of(entry(1, 1), entry(2, 2), entry(3, 2)));
    state.commitTo(2);
  }

  @Test
  void anAppendCannotLeaveAGap() {
    assertViolation("entry 5 would follow entry 3", () -> state.append(0, List.of(entry(5, 2))));
  }

  @Test
  void anEntrysTermIsBetweenTheLastAndTheCurrentOne() {
    assertViolation("would follow term 2", () -> state.append(0, List.of(entry(4, 1))));
    assertViolation("appended in term 3", () -> state.append(0, List.of(entry(4, 4))));
  }

  @Test
  void aCommittedEntryCannotBeTruncated() {
    assertViolation("entry 2 would be truncated", () -> state.append(2, List.of(entry(2, 3))));
  }

  @Test
  void commitAndCompactionStayWithinTheLog() {
    assertViolation("entry 4 would be committed", () -> state.commitTo(4));
    assertViolation("entry 4 is not in the log", () -> state.log().compactTo(4));
  }

  @Test
  void aVoteCannotChangeWithinATerm() {
    assertViolation("vote for node 2", () -> state.adopt(new HardState(3, 3)));
    assertViolation("vote for node 2", () -> state.adopt(new HardState(3, 0)));
  }

  @Test
  void aWriteOfTruncatedEntriesCannotCountAsDurable() {
    state.log().truncateFrom(3);

    assertViolation("entry 3 counts as durable", () -> state.durability().persisted(1));
  }

  @Test
  void anUncommittedEntryCannotBeApplied() {
    assertViolation("entry 3 was applied", () -> state.markApplied(3, 0));
  }

  @Test
  void aSnapshotOfAnotherLogCannotCompactThisOne() {
    var compaction = new LogCompaction(state, new FollowerLogic(state), new ApplyQueue(state, 0));

    assertViolation("snapshot 2 has term 1", () -> compaction.onSnapshotTaken(snapshot(2, 1), 3));
  }

  @Test
  void anOlderSnapshotCannotReplaceTheLog() {
    assertViolation("snapshot 1 would replace", () -> state.reset(snapshot(1, 1), 0));
  }

  private static void assertViolation(String message, Runnable call) {
    assertThatIllegalStateException().isThrownBy(call::run).withMessageContaining(message);
  }

  private static Entry entry(long index, long term) {
    return new Entry(index, term, 0, Entry.Kind.COMMAND, new byte[1]);
  }

  private static SnapshotPoint snapshot(long index, long term) {
    return new SnapshotPoint(new Position(index, term), 0, MEMBERS, 0);
  }
}

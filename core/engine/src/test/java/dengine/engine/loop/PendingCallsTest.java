package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.Configuration;
import dengine.engine.NodeException;
import dengine.engine.event.PendingCall;
import dengine.engine.event.PendingMembershipChange;
import dengine.raft.Entry;
import dengine.raft.Membership;
import dengine.raft.Position;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class PendingCallsTest {

  private static final Membership ONE = Membership.of(1);
  private static final Membership THIRD = Membership.of(1, 3);
  private static final Membership JOINT = new Membership(List.of(1, 3), List.of(1, 2), List.of());

  private final PendingCalls calls = new PendingCalls((call, unused) -> call.fail(call.expired()));

  @Test
  void aMembershipChangeEndsWithTheFirstCommittedConfigurationThatIsNotJoint() {
    PendingMembershipChange change = acceptedChange();

    calls.committed(new Configuration(4, ONE, true));
    calls.committed(new Configuration(5, JOINT, true));
    assertThat(change.done()).isNotDone();
    calls.committed(new Configuration(6, THIRD, true));

    assertThat(change.done()).isCompletedWithValue(6L);
  }

  @Test
  void aLeaderThatRemovesItselfSeesTheMembershipChangeEnd() {
    PendingMembershipChange change = acceptedChange();

    calls.loseLeadership();
    calls.committed(new Configuration(6, THIRD, true));
    calls.endTurn(0);

    assertThat(change.done()).isCompletedWithValue(6L);
  }

  @Test
  void theOutcomeOfAMembershipChangeThatALeaderLosesIsUnknown() {
    PendingMembershipChange change = acceptedChange();

    calls.loseLeadership();
    calls.endTurn(0);

    assertThat(change.done().exceptionNow()).isInstanceOf(NodeException.OutcomeUnknown.class);
  }

  @Test
  void aNodeThatStopsLeavesAcceptedMembershipChangesUnknown() {
    PendingMembershipChange change = acceptedChange();

    calls.stop(new NodeException.Stopped("closed", null));

    assertThat(change.done().exceptionNow()).isInstanceOf(NodeException.OutcomeUnknown.class);
  }

  @Test
  void aMembershipChangeIsEitherGivenUpOrProposed() {
    PendingMembershipChange late = new PendingMembershipChange();
    PendingMembershipChange proposed = new PendingMembershipChange();

    assertThat(late.giveUp()).isTrue();
    assertThat(late.begin()).isFalse();
    assertThat(proposed.begin()).isTrue();
    assertThat(proposed.giveUp()).isFalse();
  }

  @Test
  void aWriteOfALeaderThatIsReplacedSucceedsIfTheNextOneCommitsIt() {
    PendingCall.Write kept = acceptedWrite(5, 1);
    PendingCall.Write replaced = acceptedWrite(6, 1);

    calls.loseLeadership();
    calls.endTurn(0);
    assertThat(kept.isDone()).isFalse();
    List<PendingCall.Write> applied = calls.waitingFor(List.of(entry(5, 1), entry(6, 2)));

    assertThat(applied).containsExactly(kept);
    assertThatThrownBy(replaced::await).isInstanceOf(NodeException.Refused.class);
  }

  @Test
  void aWriteWhoseEntryComesWithASnapshotHasAnUnknownOutcome() {
    PendingCall.Write write = acceptedWrite(5, 1);
    PendingCall.Write later = acceptedWrite(6, 1);

    calls.loseLeadership();
    calls.skippedTo(5);

    assertThatThrownBy(write::await).isInstanceOf(NodeException.OutcomeUnknown.class);
    assertThat(later.isDone()).isFalse();
  }

  @Test
  void aLeaderThatReturnsWithAnotherLogDoesNotKnowWhatBecameOfItsEarlierWrites() {
    PendingCall.Write before = acceptedWrite(6, 1);

    calls.loseLeadership();
    PendingCall.Write now = acceptedWrite(5, 3);

    assertThatThrownBy(before::await).isInstanceOf(NodeException.OutcomeUnknown.class);
    assertThat(calls.waitingFor(List.of(entry(5, 3)))).containsExactly(now);
  }

  private PendingCall.Write acceptedWrite(long index, long term) {
    PendingCall.Write write =
        new PendingCall.Write(new byte[1], Long.MAX_VALUE, null, new AtomicLong(), 0);
    assertThat(calls.take(write, 0)).isTrue();
    calls.accept(write, new Position(index, term));
    return write;
  }

  private static Entry entry(long index, long term) {
    return new Entry(index, term, 0, Entry.Kind.COMMAND, new byte[1]);
  }

  private PendingMembershipChange acceptedChange() {
    PendingMembershipChange change = new PendingMembershipChange();
    calls.accept(change, new Position(5, 1));
    return change;
  }
}

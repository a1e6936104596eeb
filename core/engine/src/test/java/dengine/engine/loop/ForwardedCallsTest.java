package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.NodeException;
import dengine.engine.event.PendingCall;
import dengine.engine.quota.DataQuota;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.StateMachine;
import dengine.raft.Effect;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.RoleChange;
import dengine.raft.RoleChange.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ForwardedCallsTest {

  private static final long DEADLINE = 1_000_000_000;
  private static final long PAUSE = 20_000_000;
  private static final RoleChange FOLLOWS_2 = new RoleChange(5, Kind.FOLLOWER, 2);

  private static final Capacity EMPTY = new Capacity(0, 1 << 30);

  private Capacity capacity = EMPTY;
  private final DataQuota quota = new DataQuota(1, machine(), unused -> true);
  private final ForwardedCalls calls = new ForwardedCalls(100, quota, 10);
  private final List<Message> sent = new ArrayList<>();

  @BeforeEach
  void connect() {
    quota.reported(2, EMPTY);
    quota.reported(3, EMPTY);
  }

  private StateMachine machine() {
    return new StateMachine() {
      @Override
      public void apply(Batch batch) {}

      @Override
      public Capacity capacity() {
        return capacity;
      }
    };
  }

  private void ask(long now, RoleChange role) {
    if (calls.areDue(now)) {
      calls.ask(role, unused -> null, (Effect.Send send) -> sent.add(send.message()));
    }
  }

  private static PendingCall.Write write(int bytes) {
    return new PendingCall.Write(new byte[bytes], DEADLINE, null, new AtomicLong(), 0);
  }

  @Test
  void callsWaitUntilThereIsALeaderThatCanBeAsked() {
    PendingCall.Write write = write(3);
    calls.add(write);

    ask(0, new RoleChange(5, Kind.FOLLOWER, 0));
    quota.disconnected(2);
    ask(PAUSE, FOLLOWS_2);
    assertThat(sent).isEmpty();
    quota.reported(2, EMPTY);
    ask(2 * PAUSE, FOLLOWS_2);

    assertThat(sent)
        .containsExactly(
            new Message.Forward.Propose(5, 101, DEADLINE - 2 * PAUSE, write.command()));
    assertThat(calls.takeCallsFor(3, new Message.Forward.Appended(5, 101, new Position(9, 5))))
        .as("another node than the one that was asked")
        .isEmpty();
    assertThat(calls.takeCallsFor(2, new Message.Forward.Appended(5, 101, new Position(9, 5))))
        .containsExactly(write);
  }

  @Test
  void readsShareARequest() {
    PendingCall.Read one = new PendingCall.Read(300, null);
    PendingCall.Read other = new PendingCall.Read(500, null);
    calls.add(one);
    calls.add(other);

    ask(0, FOLLOWS_2);

    assertThat(sent).containsExactly(new Message.Forward.AskReadIndex(5, 101, 500));
    assertThat(calls.takeCallsFor(2, new Message.Forward.ReadIndex(5, 101, 9)))
        .containsExactly(one, other);
  }

  @Test
  void aReadNeverJoinsARequestThatWasSentBeforeItBegan() {
    PendingCall.Read earlier = new PendingCall.Read(DEADLINE, null);
    calls.add(earlier);
    ask(0, FOLLOWS_2);

    calls.add(new PendingCall.Read(DEADLINE, null));
    ask(0, new RoleChange(6, Kind.FOLLOWER, 2));

    assertThat(sent).endsWith(new Message.Forward.AskReadIndex(6, 102, DEADLINE));
    Message.Forward response = new Message.Forward.ReadIndex(5, 101, 9);
    assertThat(calls.takeCallsFor(2, response)).containsExactly(earlier);
    assertThat(calls.takeCallsFor(2, response)).as("a duplicate").isEmpty();
  }

  @Test
  void aPeersReadCountsOnlyInTheTermOfItsRequest() {
    PendingCall.Read read = new PendingCall.Read(DEADLINE, null);

    read.requestedBy(2, new Message.Forward.AskReadIndex(5, 1, DEADLINE));

    assertThat(List.of(4L, 5L, 6L)).map(read::requesterIn).containsExactly(0, 2, 0);
  }

  /// Its caller was told that nothing is written.
  @Test
  void whatHasEndedIsNeitherPassedOnNorProposed() {
    PendingCall.Write late = write(3);
    calls.add(late);
    late.fail(late.expired());

    assertThat(late.expired()).isInstanceOf(NodeException.DeadlinePassed.class);
    assertThat(calls.take()).isEmpty();
    calls.add(late);
    ask(0, FOLLOWS_2);
    assertThat(sent).isEmpty();
  }

  @Test
  void aCallThatOneLeaderRejectsIsForwardedToTheNext() {
    PendingCall.Write write = write(3);
    calls.add(write);
    ask(0, FOLLOWS_2);
    assertThat(write.expired()).isInstanceOf(NodeException.OutcomeUnknown.class);

    Message.Forward.Refused rejection = new Message.Forward.Refused(5, 101, "", 0, 0, 0);
    calls.onRejected(calls.takeCallsFor(2, rejection), rejection);

    assertThat(calls.areDue(1)).as("at once").isFalse();
    assertThat(write.expired()).isInstanceOf(NodeException.DeadlinePassed.class);
    ask(PAUSE, new RoleChange(6, Kind.FOLLOWER, 3));
    assertThat(sent).hasSize(2);
  }

  @Test
  void whatIsLostWithTheConnectionIsUnknownIfItWrites() {
    PendingCall.Write write = write(3);
    PendingCall.Read read = new PendingCall.Read(DEADLINE, null);
    calls.add(write);
    calls.add(read);
    ask(0, FOLLOWS_2);

    calls.disconnected(3);
    assertThat(write.isDone()).isFalse();
    calls.disconnected(2);

    assertThat(write.isDone()).isTrue();
    assertThat(calls.take()).containsExactly(read);
  }

  /// More would be dropped by the connection, and then the outcome of everything is unknown.
  @Test
  void noMoreIsPassedOnThanAConnectionTakes() {
    PendingCall.Write first = write(5 << 20);
    PendingCall.Write second = write(5 << 20);
    calls.add(first);
    calls.add(second);
    ask(0, FOLLOWS_2);

    assertThat(first.isDone()).isFalse();
    assertThat(second.isDone()).isTrue();
    assertThat(calls.passedOn()).isEqualTo(1);
    calls.takeCallsFor(2, new Message.Forward.Appended(5, 101, new Position(9, 5)));
    PendingCall.Write third = write(5 << 20);
    calls.add(third);
    ask(0, FOLLOWS_2);
    assertThat(third.isDone()).isFalse();
    third.fail(third.expired());
    PendingCall.Write fourth = write(5 << 20);
    calls.add(fourth);
    ask(PAUSE, FOLLOWS_2);
    assertThat(fourth.isDone()).as("rejected for a call that has ended").isFalse();
  }

  @Test
  void noMoreThanTheLimitWaitForALeader() {
    PendingCall.Write ended = write(1);
    calls.add(ended);
    for (int i = 0; i < 9; i++) {
      calls.add(write(1));
    }
    PendingCall.Write beyond = write(1);
    calls.add(beyond);
    assertThat(beyond.isDone()).isTrue();

    ended.fail(ended.expired());
    PendingCall.Write next = write(1);
    assertThat(calls.areDue(PAUSE)).isTrue();
    calls.add(next);
    assertThat(next.isDone()).isFalse();
  }

  /// The response may be lost in transit, and this node does not notice.
  @Test
  void aReadIndexIsAskedForAgain() {
    calls.add(new PendingCall.Read(DEADLINE, null));
    ask(0, FOLLOWS_2);
    ask(DEADLINE / 4, FOLLOWS_2);
    assertThat(sent).hasSize(1);

    ask(DEADLINE / 2, new RoleChange(6, Kind.FOLLOWER, 3));

    assertThat(sent).hasSize(2);
    assertThat(calls.takeCallsFor(2, new Message.Forward.ReadIndex(5, 101, 9))).isEmpty();
    assertThat(calls.takeCallsFor(3, new Message.Forward.ReadIndex(6, 102, 9))).hasSize(1);
  }

  @Test
  void aNodeThatClosesWaitsForNoLeader() {
    PendingCall.Write waits = write(10);
    PendingCall.Write passedOn = write(10);
    calls.add(passedOn);
    ask(0, FOLLOWS_2);
    calls.add(waits);

    calls.close(new NodeException.Stopped("closing", null));

    assertThat(calls.areDue(PAUSE)).isFalse();
    assertThat(waits.isDone()).isTrue();
    assertThat(passedOn.isDone()).isFalse();
    PendingCall.Write late = write(10);
    calls.add(late);
    assertThat(late.isDone()).isTrue();
  }

  @Test
  void aWaitingWriteOverTheQuotaIsRejectedWhenThisNodeLeads() {
    PendingCall.Write write = write(10);
    PendingCall.Read read = new PendingCall.Read(DEADLINE, null);
    calls.add(write);
    calls.add(read);
    capacity = new Capacity(100, 100);

    assertThat(calls.take()).containsExactly(read);
    assertThat(write.isDone()).isTrue();
  }
}

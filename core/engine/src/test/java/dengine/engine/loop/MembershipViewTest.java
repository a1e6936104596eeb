package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.Configuration;
import dengine.engine.spi.Transport;
import dengine.engine.testing.SteppedExecution;
import dengine.raft.Effect;
import dengine.raft.Membership;
import dengine.raft.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The configurations that a node publishes, and the peers that it gives to the transport.
final class MembershipViewTest {

  private static final Membership TWO = Membership.of(1, 2);
  private static final Membership JOINT = new Membership(List.of(1, 3), List.of(1, 2), List.of());
  private static final Membership THIRD = Membership.of(1, 3);

  private final SteppedExecution threads = new SteppedExecution();
  private final List<String> calls = new ArrayList<>();
  private final List<Configuration> seen = new ArrayList<>();

  @Test
  void aConfigurationIsEffectiveBeforeItIsCommittedAndMayBeRolledBack() {
    MembershipView membership = view(TWO);

    membership.configured(new Effect.Configured(5, JOINT, false));
    assertThat(membership.effective()).isEqualTo(new Configuration(5, JOINT, false));
    assertThat(membership.committed()).isEqualTo(new Configuration(0, TWO, true));
    membership.configured(new Effect.Configured(0, TWO, false));

    assertThat(membership.effective()).isEqualTo(new Configuration(0, TWO, true));
  }

  @Test
  void aSubscriberGetsTheCurrentConfigurationAndThenEveryCommittedOne() throws Exception {
    MembershipView membership = view(TWO);

    AutoCloseable watch = membership.watch(seen::add);
    threads.settle();
    membership.configured(new Effect.Configured(5, JOINT, false));
    threads.settle();
    membership.configured(new Effect.Configured(5, JOINT, true));
    threads.settle();
    membership.configured(new Effect.Configured(6, THIRD, true));
    threads.settle();
    watch.close();
    membership.configured(new Effect.Configured(9, TWO, true));
    threads.settle();

    assertThat(seen)
        .containsExactly(
            new Configuration(0, TWO, true),
            new Configuration(5, JOINT, true),
            new Configuration(6, THIRD, true));
  }

  @Test
  void aSlowSubscriberSkipsOutdatedConfigurations() {
    MembershipView membership = view(TWO);
    membership.watch(seen::add);

    membership.configured(new Effect.Configured(5, JOINT, true));
    membership.configured(new Effect.Configured(6, THIRD, true));
    threads.settle();

    assertThat(seen).containsExactly(new Configuration(6, THIRD, true));
  }

  @Test
  void aCallbackThatThrowsGetsTheNextChangeToo() {
    MembershipView membership = view(TWO);
    membership.watch(
        configuration -> {
          seen.add(configuration);
          throw new IllegalStateException("told to throw");
        });
    threads.settle();

    membership.configured(new Effect.Configured(5, JOINT, true));
    threads.settle();

    assertThat(seen).hasSize(2);
  }

  @Test
  void peersAreConnectedBeforeATurnsMessagesAndRemovedOnesDisconnectedAfterThem() {
    MembershipView membership = view(TWO);
    membership.connectInitialPeers();
    membership.connectInitialPeers();
    assertThat(calls).containsExactly("peer 2 at ");
    calls.clear();

    TreeMap<Integer, Membership.Member> details =
        new TreeMap<>(Map.of(3, new Membership.Member("host:3", 3, false, 0)));
    membership.configured(new Effect.Configured(5, JOINT.withDetails(details), false));
    membership.configured(new Effect.Configured(5, JOINT.withDetails(details), true));
    membership.disconnectRemoved();
    assertThat(calls).contains("peer 2 at ", "peer 3 at host:3").doesNotContain("forget 2");
    calls.clear();
    membership.configured(new Effect.Configured(6, THIRD, false));
    membership.disconnectRemoved();
    assertThat(calls).as("it may be taken back").doesNotContain("forget 2");
    calls.clear();
    membership.configured(new Effect.Configured(6, THIRD, true));
    assertThat(calls).doesNotContain("forget 2");
    membership.disconnectRemoved();

    assertThat(calls.getLast()).isEqualTo("forget 2");
  }

  @Test
  void aRemovedNodeKnowsIt() {
    MembershipView membership = view(TWO);
    assertThat(membership.isRemoved()).isFalse();

    membership.configured(new Effect.Configured(5, Membership.of(2, 3), false));
    assertThat(membership.isRemoved()).isFalse();
    membership.configured(new Effect.Configured(5, Membership.of(2, 3), true));

    assertThat(membership.isRemoved()).isTrue();
  }

  @Test
  void aNodeThatIsYetToJoinIsNotRemoved() {
    assertThat(view(Membership.NONE).isRemoved()).isFalse();
  }

  @Test
  void initialMembersAreCommittedOnceTheyAreStored() {
    MembershipView membership =
        new MembershipView(
            1,
            new Configuration(0, TWO, false),
            new Configuration(0, Membership.NONE, true),
            new RecordingTransport(),
            threads::execute);
    membership.watch(seen::add);
    threads.settle();

    membership.beginBootstrap(TWO);
    threads.settle();
    membership.finishBootstrap();
    threads.settle();

    assertThat(membership.effective()).isEqualTo(new Configuration(0, TWO, true));
    assertThat(seen)
        .containsExactly(
            new Configuration(0, Membership.NONE, true), new Configuration(0, TWO, true));
  }

  @Test
  void anInitialMemberThatLostItsDiskStillKnowsTheAddressesOfTheOthers() {
    MembershipView membership =
        new MembershipView(
            1,
            new Configuration(0, TWO, false),
            new Configuration(0, Membership.NONE, true),
            new RecordingTransport(),
            threads::execute);
    membership.connectInitialPeers();

    // Meanwhile the cluster has added the new disk as a member; this node has yet to receive those
    // entries.
    membership.beginBootstrap(Membership.NONE);
    membership.configured(new Effect.Configured(0, Membership.NONE, true));
    membership.finishBootstrap();
    membership.disconnectRemoved();
    assertThat(calls).containsExactly("peer 2 at ");

    membership.configured(new Effect.Configured(6, THIRD, true));
    membership.disconnectRemoved();
    assertThat(calls.getLast()).isEqualTo("forget 2");
  }

  @Test
  void responsesToARemovedPeerGoToItsLastAddress() {
    MembershipView membership = view(TWO);
    membership.connectInitialPeers();
    membership.configured(new Effect.Configured(6, THIRD, false));
    membership.configured(new Effect.Configured(6, THIRD, true));
    membership.disconnectRemoved();
    assertThat(calls.getLast()).isEqualTo("forget 2");
    calls.clear();

    // Meanwhile the peer was added again and leads; this node has yet to receive those entries.
    membership.beforeSend(new Effect.Send(2, new Message.Heartbeat(1, 1, 0, 0, 0)));
    assertThat(calls).isEmpty();
    membership.beforeSend(new Effect.Send(2, new Message.HeartbeatAck(1, 1, 0, 0)));
    membership.beforeSend(new Effect.Send(2, new Message.HeartbeatAck(1, 1, 0, 0)));
    membership.disconnectRemoved();
    assertThat(calls).containsExactly("peer 2 at ");

    membership.configured(new Effect.Configured(7, THIRD, false));
    membership.configured(new Effect.Configured(7, THIRD, true));
    membership.disconnectRemoved();
    assertThat(calls.getLast()).isEqualTo("forget 2");
  }

  private MembershipView view(Membership current) {
    Configuration configuration = new Configuration(0, current, true);
    return new MembershipView(
        1, configuration, configuration, new RecordingTransport(), threads::execute);
  }

  private final class RecordingTransport implements Transport {
    @Override
    public void peer(int id, String address) {
      calls.add("peer " + id + " at " + address);
    }

    @Override
    public void forget(int id) {
      calls.add("forget " + id);
    }

    @Override
    public void start(Receiver receiver) {}

    @Override
    public void send(int to, Message message) {}

    @Override
    public void close() {}
  }
}

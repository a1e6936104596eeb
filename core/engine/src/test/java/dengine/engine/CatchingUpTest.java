package dengine.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Membership;
import dengine.raft.Message;
import org.junit.jupiter.api.Test;

/// When a node may believe that its state is as new as the cluster's.
final class CatchingUpTest extends NodesFixture {

  @Test
  void aLeaderThatHasJustRestartedDoesNotKnowWhatIsCommitted() {
    startThree();
    leader().propose(bytes("users must sign in"), LONG);
    long term = leader().role().term();
    nodes.values().forEach(Node::close);
    Node restarted = start(1, Membership.of(1, 2, 3), QUICK);

    network.transportOf(2).send(1, new Message.Heartbeat(term + 5, 1, 0, 0, 0));

    assertThat(restarted.hasCaughtUp()).isFalse();
    until(() -> restarted.role().term() == term + 5);
    start(2, Membership.of(1, 2, 3), QUICK);
    start(3, Membership.of(1, 2, 3), QUICK);
    until(() -> nodes.values().stream().allMatch(Node::hasCaughtUp));
  }
}

package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import dengine.proto.v1.LifecycleGrpc;
import dengine.proto.v1.NodeState;
import dengine.proto.v1.NodeState.Phase;
import dengine.proto.v1.WatchStateRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The last state of a node, as a caller of `WatchState` gets it.
@Timeout(60)
final class LifecycleServiceTest {

  @AutoClose private final FakeNode node = new FakeNode(ServiceOptions.DEFAULT);

  @Test
  void aNodeThatFailsSendsTheCauseAndThenTheCallEnds() {
    Iterator<NodeState> states = follow();
    assertThat(states.next().getPhase()).isEqualTo(Phase.PHASE_WAITING);

    node.lifecycle.stops("the disk is full");

    NodeState last = states.next();
    assertThat(last.getPhase()).isEqualTo(Phase.PHASE_STOPPING);
    assertThat(last.getCause()).isEqualTo("the disk is full");
    assertEnds(states);
  }

  @Test
  void aNodeThatIsClosedSendsThatItStopsAndThenTheCallEnds() {
    node.lifecycle.leads(3, 17);
    Iterator<NodeState> states = follow();
    assertThat(states.next().getPhase()).isEqualTo(Phase.PHASE_SERVING);

    node.services.close();

    NodeState last = states.next();
    assertThat(last.getPhase()).isEqualTo(Phase.PHASE_STOPPING);
    assertThat(last.getCause()).isEmpty();
    assertEnds(states);
  }

  @Test
  @Tag("slow")
  void aCallerThatReadsNothingGetsTheLastStateAndDelaysNothing() throws Exception {
    SlowCaller caller = new SlowCaller();
    LifecycleGrpc.newStub(node.channel).watchState(WatchStateRequest.getDefaultInstance(), caller);
    node.lifecycle.awaitListeners(2); // one is the health service's
    for (int term = 1; term <= 100_000; term++) {
      node.lifecycle.follows(term, 2);
    }

    node.lifecycle.stops("the disk is full");
    node.lifecycle.awaitListeners(1);
    caller.startReading();

    assertThat(Status.fromThrowable(caller.end.get(30, TimeUnit.SECONDS)).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(caller.states).hasSizeLessThan(100_000);
    assertThat(caller.states.getLast().getPhase()).isEqualTo(Phase.PHASE_STOPPING);
    assertThat(caller.states.getLast().getCause()).isEqualTo("the disk is full");
  }

  /// Reads nothing before [#startReading].
  private static final class SlowCaller
      implements ClientResponseObserver<WatchStateRequest, NodeState> {
    private final CompletableFuture<ClientCallStreamObserver<?>> call = new CompletableFuture<>();
    private final List<NodeState> states = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Throwable> end = new CompletableFuture<>();

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchStateRequest> stream) {
      stream.disableAutoRequestWithInitial(0);
      call.complete(stream);
    }

    void startReading() {
      call.join().request(Integer.MAX_VALUE);
    }

    @Override
    public void onNext(NodeState now) {
      states.add(now);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(failure);
    }

    @Override
    public void onCompleted() {
      end.complete(new IllegalStateException("completed"));
    }
  }

  private Iterator<NodeState> follow() {
    return LifecycleGrpc.newBlockingStub(node.channel)
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .watchState(WatchStateRequest.getDefaultInstance());
  }

  private static void assertEnds(Iterator<NodeState> states) {
    assertThatThrownBy(states::hasNext)
        .asInstanceOf(InstanceOfAssertFactories.type(StatusRuntimeException.class))
        .satisfies(end -> assertThat(end.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE));
  }
}

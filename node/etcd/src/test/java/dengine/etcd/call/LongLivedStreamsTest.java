package dengine.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.etcd.call.NodeAvailability.State;
import dengine.grpc.call.RequestHeaders;
import dengine.proto.etcd.AuthGrpc;
import dengine.proto.etcd.KVGrpc;
import dengine.proto.etcd.WatchGrpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LongLivedStreamsTest {

  private State state = State.AVAILABLE;
  private final LongLivedStreams streams = new LongLivedStreams(() -> state);

  private static final class Call<Q, R> extends ServerCall<Q, R> {
    private final MethodDescriptor<Q, R> method;

    /// What etcd's Go client does with its watches.
    String outcome = "open";

    Call(MethodDescriptor<Q, R> method) {
      this.method = method;
    }

    @Override
    public void close(Status status, Metadata trailers) {
      String message = String.valueOf(status.getDescription());
      boolean isFinal =
          status.getCode() != Status.Code.UNAVAILABLE
              || message.equals("etcdserver: no leader")
              || (method.getType().serverSendsOneMessage() && message.startsWith("etcdserver"));
      outcome = isFinal ? "final" : "resumed";
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(R message) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return method;
    }
  }

  private <Q, R> Call<Q, R> start(MethodDescriptor<Q, R> method, boolean requiresLeader) {
    Metadata headers = new Metadata();
    headers.put(RequestHeaders.REQUIRE_LEADER, String.valueOf(requiresLeader));
    Call<Q, R> call = new Call<>(method);
    var unused = streams.interceptCall(call, headers, (one, its) -> new ServerCall.Listener<>() {});
    return call;
  }

  @ParameterizedTest
  @CsvSource({
    "AVAILABLE,        true,  open,    open",
    "STARTING,         true,  open,    resumed",
    "ELECTING,         true,  open,    resumed",
    "NO_LEADER,        true,  final,   final",
    "NO_LEADER,        false, open,    open",
    "ISOLATED_LEARNER, true,  resumed, resumed",
    "ISOLATED_LEARNER, false, resumed, resumed",
    "REMOVED,          true,  resumed, resumed",
    "REMOVED,          false, resumed, resumed",
    "STOPPED,          false, resumed, resumed"
  })
  void onlyALastingLossOfTheLeaderIsFinal(
      State next, boolean requiresLeader, String ofOldCall, String ofNewCall) {
    var watch = start(WatchGrpc.getWatchMethod(), requiresLeader);

    state = next;
    streams.check();

    assertThat(watch.outcome).isEqualTo(ofOldCall);
    assertThat(start(WatchGrpc.getWatchMethod(), requiresLeader).outcome).isEqualTo(ofNewCall);
    assertThat(start(AuthGrpc.getAuthenticateMethod(), requiresLeader).outcome)
        .isEqualTo(ofNewCall);
  }

  @Test
  void aWriteThatRequiresALeaderFailsAtOnceDuringAnElection() {
    state = State.ELECTING;

    assertThat(start(KVGrpc.getPutMethod(), true).outcome).isEqualTo("final");
  }

  @Test
  void aRemovedNodeStillServesOperatorsAndAnIsolatedLearnerReads() {
    state = State.REMOVED;
    assertThat(streams.rejects("/etcdserverpb.KV/Range")).isTrue();
    assertThat(streams.rejects("/dengine.v1.Admin/Status")).isFalse();

    state = State.ISOLATED_LEARNER;
    assertThat(streams.rejects("/etcdserverpb.KV/Range")).isFalse();
    assertThat(streams.rejects("/v3lockpb.Lock/Lock")).isTrue();
  }
}

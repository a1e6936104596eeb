package dengine.etcd.cluster;

import dengine.engine.Node;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.RequestHeaders;
import dengine.grpc.peer.GrpcTransport;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.kv.access.Token;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Forwards membership changes to the leader, because etcd clients send them to any node. This
/// requires the leader's client address, which is known only if nodes use one address for both
/// peers and clients, as servers do.
public record LeaderForwarding(Node node, GrpcTransport transport, Supplier<AccessRules> rules)
    implements ServerInterceptor {

  private static final Set<String> CHANGES =
      Set.of("MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote");

  private static final long LONGEST_SECONDS = 30;

  /// In a call that was passed on already: the leader may have changed meanwhile.
  private static final Metadata.Key<String> FORWARDED = RequestHeaders.key("dengine-forwarded");

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (node.isLeading()
        || headers.containsKey(FORWARDED)
        || !CHANGES.contains(String.valueOf(call.getMethodDescriptor().getBareMethodName()))) {
      return next.startCall(call, headers);
    }
    String leader = node.condition().leaderAddress();
    if (leader.isEmpty()) {
      // The service says that this node does not lead.
      return next.startCall(call, headers);
    }
    Forwarded<Q, R> forwarded = new Forwarded<>(call, leader, headersToSend());
    call.request(2);
    return forwarded;
  }

  /// The leader sees the certificate of this node, so it gets the caller by a token.
  private Metadata headersToSend() {
    Metadata sent = new Metadata();
    sent.put(FORWARDED, Integer.toString(node.id()));
    Caller caller = CallerInterceptor.ofThisCall();
    AccessRules now = rules.get();
    if (now.isEnabled() && !caller.equals(Caller.NOBODY)) {
      sent.put(RequestHeaders.TOKEN, Token.issue(caller, now, Instant.now()));
    }
    return sent;
  }

  /// A call with one request and one response.
  private final class Forwarded<Q, R> extends ServerCall.Listener<Q> {
    private final ServerCall<Q, R> call;
    private final String leader;
    private final Metadata headers;
    private @Nullable Q request;

    /// Resolves the name and waits for the leader. An interrupt cancels the forwarded call.
    private final Thread thread =
        Thread.ofVirtual().name("dengine-forwarding").unstarted(this::pass);

    Forwarded(ServerCall<Q, R> call, String leader, Metadata headers) {
      this.call = call;
      this.leader = leader;
      this.headers = headers;
    }

    @Override
    public void onMessage(Q message) {
      request = message;
    }

    @Override
    public void onHalfClose() {
      thread.start();
    }

    private void pass() {
      Status status = Status.OK;
      try {
        R response = askLeader();
        call.sendHeaders(new Metadata());
        call.sendMessage(response);
      } catch (StatusRuntimeException failure) {
        status = failure.getStatus();
      }
      if (!call.isCancelled()) {
        call.close(status, new Metadata());
      }
    }

    private R askLeader() {
      ManagedChannel channel = transport.dial(leader);
      try {
        return ClientCalls.blockingUnaryCall(
            ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
            call.getMethodDescriptor(),
            CallOptions.DEFAULT.withDeadlineAfter(LONGEST_SECONDS, TimeUnit.SECONDS),
            request);
      } finally {
        channel.shutdown();
      }
    }

    @Override
    public void onCancel() {
      thread.interrupt();
    }
  }
}

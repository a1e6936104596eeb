package dengine.etcd.cluster;

import dengine.engine.Node;
import dengine.etcd.auth.SlidingTokens;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.peer.GrpcTransport;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.kv.access.Token;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Passes changes of the members on to the leader: etcd's clients ask any node for them. That takes
/// an address at which the leader serves clients. It is known if nodes serve each other and their
/// clients at the same one, as servers do.
public final class LeaderForwarding implements ServerInterceptor {

  private static final Set<String> CHANGES =
      Set.of("MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote");

  private static final long LONGEST_SECONDS = 30;

  /// In a call that was passed on already: the leader may have changed meanwhile.
  private static final Metadata.Key<String> FORWARDED =
      Metadata.Key.of("dengine-forwarded", Metadata.ASCII_STRING_MARSHALLER);

  private final Node node;
  private final GrpcTransport transport;
  private final Supplier<AccessRules> rules;

  private LeaderForwarding(Node node, GrpcTransport transport, Supplier<AccessRules> rules) {
    this.node = node;
    this.transport = transport;
    this.rules = rules;
  }

  public static BindableService around(
      BindableService service, Node node, GrpcTransport transport, Supplier<AccessRules> rules) {
    return () ->
        ServerInterceptors.intercept(
            service.bindService(), new LeaderForwarding(node, transport, rules));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (node.isLeading()
        || headers.containsKey(FORWARDED)
        || !CHANGES.contains(String.valueOf(call.getMethodDescriptor().getBareMethodName()))) {
      return next.startCall(call, headers);
    }
    Optional<String> leader = leader();
    if (leader.isEmpty()) {
      // The service says that this node does not lead.
      return next.startCall(call, headers);
    }
    Forwarded<Q, R> forwarded = new Forwarded<>(call, leader.get(), headersToSend());
    call.request(2);
    return forwarded;
  }

  private Optional<String> leader() {
    return Optional.of(node.condition().leaderAddress()).filter(address -> !address.isEmpty());
  }

  /// The leader sees the certificate of this node, so it gets the caller by a token.
  private Metadata headersToSend() {
    Metadata sent = new Metadata();
    sent.put(FORWARDED, Integer.toString(node.id()));
    Caller caller = CallerInterceptor.ofThisCall();
    AccessRules now = rules.get();
    if (now.isEnabled() && !caller.equals(Caller.NOBODY)) {
      sent.put(SlidingTokens.TOKEN, Token.issue(caller, now, Instant.now()));
    }
    return sent;
  }

  /// A call with one request and one response.
  private final class Forwarded<Q, R> extends ServerCall.Listener<Q> {
    private final ServerCall<Q, R> call;
    private final String leader;
    private final Metadata headers;
    private @Nullable Q request;
    private volatile boolean cancelled;
    private volatile @Nullable ClientCall<Q, R> started;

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
      // Looking up a name takes time.
      Thread.ofVirtual().name("dengine-forwarding").start(this::pass);
    }

    private void pass() {
      ManagedChannel channel;
      try {
        channel = transport.dial(leader);
      } catch (StatusRuntimeException unreachable) {
        call.close(unreachable.getStatus(), new Metadata());
        return;
      }
      MethodDescriptor<Q, R> method = call.getMethodDescriptor();
      ClientCall<Q, R> passed =
          channel.newCall(
              method, CallOptions.DEFAULT.withDeadlineAfter(LONGEST_SECONDS, TimeUnit.SECONDS));
      passed.start(new Answer<>(call, channel), headers);
      passed.request(2);
      passed.sendMessage(request);
      passed.halfClose();
      started = passed;
      if (cancelled) {
        onCancel();
      }
    }

    @Override
    public void onCancel() {
      cancelled = true;
      ClientCall<Q, R> passed = started;
      if (passed != null) {
        passed.cancel("the caller has gone", null);
      }
    }
  }

  private static final class Answer<R> extends ClientCall.Listener<R> {
    private final ServerCall<?, R> call;
    private final ManagedChannel channel;

    Answer(ServerCall<?, R> call, ManagedChannel channel) {
      this.call = call;
      this.channel = channel;
    }

    @Override
    public void onMessage(R response) {
      call.sendHeaders(new Metadata());
      call.sendMessage(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      channel.shutdown();
      if (!call.isCancelled()) {
        call.close(status, new Metadata());
      }
    }
  }
}

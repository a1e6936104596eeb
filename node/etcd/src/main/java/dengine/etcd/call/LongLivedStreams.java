package dengine.etcd.call;

import dengine.etcd.call.NodeAvailability.State;
import dengine.grpc.call.Calls;
import dengine.grpc.call.CloseOnceCall;
import dengine.grpc.call.RequestHeaders;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Ends long-lived calls, such as watches, and rejects new calls when a node cannot serve them.
///
/// etcd's Go client and jetcd resume a watch after `UNAVAILABLE` or a lost connection. They give it
/// up after `CANCELLED`, which is how gRPC would end it, and after "etcdserver: no leader". That
/// message is for clients that require a leader, and only for an outage longer than an election.
public final class LongLivedStreams implements ServerInterceptor {

  private static final Status NO_LEADER = unavailable("etcdserver: no leader");
  private static final Status STOPPED = unavailable("etcdserver: server stopped");
  private static final Status STOPPING = unavailable("the node is stopping; use another one");
  private static final Status STARTING = unavailable("the node is starting; try again");
  private static final Status ELECTING = unavailable("a leader is being elected; try again");
  private static final Status REMOVED =
      unavailable("the node was removed from its cluster; use another one");
  private static final Status ISOLATED =
      unavailable("this learner has lost contact with its cluster; use another node");

  private static final Set<String> WAITING = Set.of("Lock", "Campaign");
  private static final Pattern ETCD_PATH =
      Pattern.compile("/(etcdserverpb|v3lockpb|v3electionpb)\\..*");

  /// All that a learner of etcd serves.
  private static final Pattern LEARNER_METHOD = Pattern.compile(".*/(Range|Status)");

  private final Set<LastingCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
  private final Supplier<State> node;
  private volatile boolean closed;

  public LongLivedStreams(Supplier<State> node) {
    this.node = node;
  }

  private static Status unavailable(String message) {
    return Status.UNAVAILABLE.withDescription(message);
  }

  /// Whether a gRPC call with this path belongs at another node. A stopped or removed etcd closes
  /// its port, so its clients see no errors.
  public boolean rejects(CharSequence path) {
    return goneStatus(path) != null && ETCD_PATH.matcher(path).matches();
  }

  /// Why the node no longer serves this method; null if it does.
  private @Nullable Status goneStatus(CharSequence method) {
    if (closed) {
      return STOPPING;
    }
    return switch (node.get()) {
      case STOPPED -> STOPPING;
      case REMOVED -> REMOVED;
      case ISOLATED_LEARNER -> LEARNER_METHOD.matcher(method).matches() ? null : ISOLATED;
      case AVAILABLE, STARTING, ELECTING, NO_LEADER -> null;
    };
  }

  /// Why a call that requires a leader is rejected; null if it is not.
  private @Nullable Status leaderlessStatus(MethodDescriptor<?, ?> method) {
    return switch (node.get()) {
      case AVAILABLE -> null;
      case STARTING -> STARTING;
      case ELECTING -> resumesStream(method) ? ELECTING : NO_LEADER;
      case NO_LEADER, ISOLATED_LEARNER -> NO_LEADER;
      case REMOVED -> REMOVED;
      case STOPPED -> STOPPING;
    };
  }

  /// The Go client logs in before it opens any stream.
  private static boolean resumesStream(MethodDescriptor<?, ?> method) {
    return !method.getType().serverSendsOneMessage()
        || "Authenticate".equals(method.getBareMethodName());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    boolean requiresLeader = "true".equals(headers.get(RequestHeaders.REQUIRE_LEADER));
    Status rejection = goneStatus(method.getFullMethodName());
    if (rejection == null && requiresLeader) {
      rejection = leaderlessStatus(method);
    }
    if (rejection != null) {
      return Calls.reject(call, rejection);
    }
    if (method.getType() == MethodDescriptor.MethodType.UNARY
        && !WAITING.contains(String.valueOf(method.getBareMethodName()))) {
      return next.startCall(call, headers);
    }
    LastingCall<Q, R> lasting =
        new LastingCall<>(call, requiresLeader && !method.getType().serverSendsOneMessage());
    calls.add(lasting);
    if (closed) {
      // close() may have missed it.
      calls.remove(lasting);
      lasting.end(STOPPED);
      return new ServerCall.Listener<>() {};
    }
    return new SimpleForwardingServerCallListener<>(next.startCall(lasting, headers)) {
      @Override
      public void onReady() {
        lasting.readOn();
        super.onReady();
      }

      @Override
      public void onCancel() {
        calls.remove(lasting);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        calls.remove(lasting);
        super.onComplete();
      }
    };
  }

  /// Ends the calls that the node can no longer serve. To be called periodically.
  public void check() {
    switch (node.get()) {
      case STOPPED -> close();
      case REMOVED -> calls.forEach(call -> call.end(REMOVED));
      case ISOLATED_LEARNER -> calls.forEach(call -> call.end(ISOLATED));
      case NO_LEADER ->
          calls.stream().filter(call -> call.requiresLeader).forEach(call -> call.end(NO_LEADER));
      case AVAILABLE, STARTING, ELECTING -> {}
    }
  }

  /// Ends them all, and rejects further calls.
  public void close() {
    closed = true;
    calls.forEach(call -> call.end(STOPPED));
  }

  /// A call that ends when the node stops, or has no leader.
  private static final class LastingCall<Q, R> extends CloseOnceCall<Q, R> {

    private final boolean requiresLeader;
    private final AtomicInteger wanted = new AtomicInteger();

    LastingCall(ServerCall<Q, R> call, boolean requiresLeader) {
      super(call);
      this.requiresLeader = requiresLeader;
    }

    /// A client that does not read its responses is not read either: they would pile up.
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // see readOn
    public void request(int messages) {
      wanted.addAndGet(messages);
      if (getMethodDescriptor().getType().clientSendsOneMessage() || isReady()) {
        readOn();
      }
    }

    void readOn() {
      int messages = wanted.getAndSet(0);
      if (messages > 0) {
        delegate().request(messages); // without the lock: it may deliver them at once
      }
    }

    void end(Status why) {
      close(why, new Metadata());
    }
  }
}

package dengine.grpc.service;

import dengine.api.Leader;
import dengine.grpc.call.Calls;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.access.AccessRules;
import dengine.kv.request.Request;
import dengine.proto.v1.SessionGrpc.SessionImplBase;
import dengine.proto.v1.SessionRequest;
import dengine.proto.v1.SessionResponse;
import dengine.proto.v1.Welcome;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The service `dengine.v1.Session`: opens the sessions of the Java clients, and ends them when
/// the server stops.
final class SessionService extends SessionImplBase {

  private static final long REASSURANCE_MILLIS = 500;

  private final RequestPipelines pipelines;
  private final SessionCommands commands;
  private final ServiceOptions options;
  private final MemberServices.Port port;
  private final LongSupplier clusterIdentity;
  private final Set<SessionStream> open = ConcurrentHashMap.newKeySet();

  /// The open sessions that began before this node knew its cluster's identity.
  private final Set<SessionStream> uninformed = ConcurrentHashMap.newKeySet();

  private volatile @Nullable Future<?> reassurance;
  private volatile boolean closing;

  SessionService(RequestPipelines pipelines, SessionCommands commands, MemberServices members) {
    this.pipelines = pipelines;
    this.commands = commands;
    this.options = commands.options();
    this.port = members.port;
    this.clusterIdentity = members.member.clusterIdentity();
    if (port.network() instanceof ScheduledExecutorService timer) {
      reassurance =
          timer.scheduleWithFixedDelay(
              this::tick, REASSURANCE_MILLIS, REASSURANCE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void tick() {
    reassure();
    uninformed.retainAll(open);
    long identity = clusterIdentity.getAsLong();
    if (identity != 0) {
      for (SessionStream session : List.copyOf(uninformed)) {
        uninformed.remove(session);
        session.announce(identity);
      }
    }
  }

  /// While large requests are held back, pings wait behind them. The clients must not take the
  /// server for dead.
  private void reassure() {
    if (port.pacing().getAsBoolean()) {
      open.forEach(SessionStream::reassure);
    }
  }

  @Override
  public StreamObserver<SessionRequest> open(StreamObserver<SessionResponse> caller) {
    ServerCallStreamObserver<SessionResponse> call = Calls.serverSide(caller);
    RequestPipelines own = pipelines.ofThisCaller();
    SessionStream session =
        new SessionStream(call, own, commands, port.network(), port.memory(), open::remove);
    open.add(session);
    CompletableFuture<Optional<Leader>> unused =
        own.forCall()
            .submit(new Request.FindLeader())
            .whenComplete(
                (leader, failure) -> welcome(session, failure == null ? leader : Optional.empty()));
    if (closing) {
      session.drain();
    }
    return session;
  }

  /// Called by the thread that applies entries, where an exception would stop the node.
  void rulesChanged(Supplier<AccessRules> rules) {
    try {
      port.network().execute(() -> checkCallers(rules.get()));
    } catch (RejectedExecutionException closed) {
      // The transport was closed, and all sessions with it.
    }
  }

  /// Ends the sessions of callers who are no longer users or have not authenticated yet, once their
  /// in-flight commands are done. Their clients then authenticate and open new sessions.
  private void checkCallers(AccessRules rules) {
    if (rules.isEnabled()) {
      open.stream().filter(session -> !rules.knows(session.caller())).forEach(SessionStream::drain);
    }
  }

  private void welcome(SessionStream session, Optional<Leader> leader) {
    Welcome.Builder welcome =
        Welcome.newBuilder()
            .setClusterId(port.identity().clusterId())
            .setClusterIdentity(clusterIdentity.getAsLong())
            .setNodeId(port.identity().nodeId())
            .setAppliedIndex(commands.appliedIndex())
            .setMaxInFlight(options.maxInFlight())
            .setMaxRequestBytes(port.maxRequestBytes())
            .setMaxValueBytes(options.maxValueBytes());
    leader.ifPresent(known -> welcome.setLeaderId(known.id()).setLeaderAddress(known.address()));
    session.welcome(welcome.build());
    if (welcome.getClusterIdentity() == 0 && reassurance != null) {
      uninformed.add(session);
    }
  }

  /// Drains every session: in-flight commands finish, new ones are rejected.
  void close() {
    closing = true;
    Future<?> planned = reassurance;
    if (planned != null) {
      planned.cancel(false);
    }
    open.forEach(SessionStream::drain);
  }
}

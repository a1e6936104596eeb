package dengine.etcd.lease;

import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.TimeToLive;
import dengine.engine.spi.Execution;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.EtcdErrors;
import dengine.etcd.call.LeaseIds;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.Calls;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.request.RequestPipeline.Outcome;
import dengine.kv.access.Caller;
import dengine.kv.request.Request;
import dengine.proto.etcd.LeaseGrantRequest;
import dengine.proto.etcd.LeaseGrantResponse;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseKeepAliveRequest;
import dengine.proto.etcd.LeaseKeepAliveResponse;
import dengine.proto.etcd.LeaseLeasesRequest;
import dengine.proto.etcd.LeaseLeasesResponse;
import dengine.proto.etcd.LeaseRevokeRequest;
import dengine.proto.etcd.LeaseRevokeResponse;
import dengine.proto.etcd.LeaseTimeToLiveRequest;
import dengine.proto.etcd.LeaseTimeToLiveResponse;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// Implements etcd's Lease service.
public final class LeaseService extends LeaseGrpc.LeaseImplBase {

  /// As in etcd, so that a short election costs nobody a lease.
  private static final long SHORTEST_SECONDS = 2;

  /// etcd's limit. A lease that asks for more than the store's limit is granted that limit.
  private static final long MAX_SECONDS = 9_000_000_000L;

  /// Responding to more renewals at once would delay Raft, which may share the network's thread.
  private static final int MAX_ON_NETWORK = 256;

  private final EtcdContext context;
  private final LeaseRenewals renewals;

  public LeaseService(EtcdContext context) {
    this.context = context;
    this.renewals = new LeaseRenewals(this::submitBatch);
  }

  private CompletableFuture<List<LeaseStatus>> submitBatch(Caller caller, LeaseRequest batch) {
    Executor responses =
        batch instanceof LeaseRequest.Renew(List<Long> ids) && ids.size() <= MAX_ON_NETWORK
            ? context.responder()::onNetwork
            : Execution.THREADS::execute;
    return context
        .pipelines()
        .forBatchOf(caller)
        .submit(new Request.Lease(batch))
        .whenCompleteAsync((unused, ignored) -> {}, responses);
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> caller) {
    context.respond(
        caller,
        Metering.WRITE,
        pipeline -> grant(pipeline, request),
        lease ->
            LeaseGrantResponse.newBuilder()
                .setHeader(context.header())
                .setID(request.getID() == 0 ? lease.id() : request.getID())
                .setTTL(lease.timeToLive().toSeconds())
                .build());
  }

  private static CompletableFuture<LeaseStatus> grant(
      RequestPipeline pipeline, LeaseGrantRequest request) {
    if (request.getTTL() > MAX_SECONDS) {
      throw EtcdErrors.leaseTooLong();
    }
    long seconds = Math.clamp(request.getTTL(), SHORTEST_SECONDS, TimeToLive.LONGEST.toSeconds());
    LeaseRequest grant =
        new LeaseRequest.Grant(LeaseIds.stored(request.getID()), Duration.ofSeconds(seconds));
    return pipeline
        .submit(new Request.Lease(grant))
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    // All else about the request has been checked.
                    failure instanceof InvalidRequestException && request.getID() != 0
                        ? EtcdErrors.precondition("lease already exists")
                        : failure))
        .thenApply(List::getFirst);
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> caller) {
    context.respond(
        caller,
        Metering.WRITE,
        pipeline ->
            pipeline.submit(new Request.Lease(new LeaseRequest.Revoke(known(request.getID())))),
        unused -> LeaseRevokeResponse.newBuilder().setHeader(context.header()).build());
  }

  private static long known(long id) {
    if (id == 0) {
      throw EtcdErrors.leaseNotFound();
    }
    return LeaseIds.stored(id);
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> caller) {
    Caller who = CallerInterceptor.ofThisCall();
    RequestPipeline pipeline = context.pipelines().forCall();
    return new KeepAliveStream(context, id -> renew(pipeline, who, id), Calls.serverSide(caller));
  }

  /// The id 0 is handled without a log entry, so that request is not a write.
  private static Metering metering(long id) {
    return id == 0 ? Metering.REQUEST : Metering.WRITE;
  }

  private CompletableFuture<Long> renew(RequestPipeline pipeline, Caller who, long id) {
    Outcome outcome =
        pipeline.track(metering(id), "lease", () -> "keepalive " + Long.toHexString(id));
    CompletableFuture<Long> seconds = renewals.renew(who, LeaseIds.stored(id));
    var unused = seconds.whenComplete((result, failure) -> outcome.report(failure));
    return seconds;
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> caller) {
    context.respond(
        caller,
        metering(request.getID()),
        pipeline ->
            request.getID() == 0
                ? CompletableFuture.completedFuture(List.<LeaseStatus>of())
                : pipeline.submit(
                    new Request.Lease(
                        new LeaseRequest.Inspect(
                            LeaseIds.stored(request.getID()), request.getKeys()))),
        found -> timeToLive(request, found));
  }

  private LeaseTimeToLiveResponse timeToLive(
      LeaseTimeToLiveRequest request, List<LeaseStatus> found) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder().setHeader(context.header()).setID(request.getID());
    if (found.isEmpty()) {
      return response.setTTL(-1).build();
    }
    LeaseStatus lease = found.getFirst();
    // Some time has always passed, even if no entry has moved the clock of the cluster.
    response
        .setTTL((lease.remaining().toMillis() - 1) / 1000)
        .setGrantedTTL(lease.timeToLive().toSeconds());
    if (request.getKeys()) {
      lease.keys().forEach(key -> response.addKeys(ProtoValues.byteString(key)));
    }
    return response.build();
  }

  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> caller) {
    context.respond(
        caller,
        Metering.REQUEST,
        pipeline -> pipeline.submit(new Request.Lease(new LeaseRequest.ListAll())),
        leases -> {
          LeaseLeasesResponse.Builder response =
              LeaseLeasesResponse.newBuilder().setHeader(context.header());
          // As in etcd, those that end first come first.
          for (LeaseStatus lease :
              leases.stream().sorted(Comparator.comparing(LeaseStatus::remaining)).toList()) {
            response.addLeases(
                dengine.proto.etcd.LeaseStatus.newBuilder().setID(lease.id()).build());
          }
          return response.build();
        });
  }
}

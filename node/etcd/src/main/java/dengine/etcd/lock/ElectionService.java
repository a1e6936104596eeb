package dengine.etcd.lock;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeResult;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.EtcdErrors;
import dengine.etcd.kv.KvMessages;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.request.Metering;
import dengine.kv.access.Caller;
import dengine.kv.request.Request;
import dengine.proto.etcd.CampaignRequest;
import dengine.proto.etcd.CampaignResponse;
import dengine.proto.etcd.ElectionGrpc;
import dengine.proto.etcd.LeaderKey;
import dengine.proto.etcd.LeaderRequest;
import dengine.proto.etcd.LeaderResponse;
import dengine.proto.etcd.ProclaimRequest;
import dengine.proto.etcd.ProclaimResponse;
import dengine.proto.etcd.ResignRequest;
import dengine.proto.etcd.ResignResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/// Implements etcd's Election service.
///
/// @param clients returns a client with the caller's permissions
public record ElectionService(
    EtcdContext context, BlockingCalls calls, Function<Caller, AsyncClient> clients)
    implements ElectionGrpc.AsyncService {

  private static StatusRuntimeException notLeader() {
    return EtcdErrors.error(Status.UNKNOWN, "election: not leader");
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> caller) {
    Caller who = CallerInterceptor.ofThisCall();
    Bytes name = ProtoValues.bytes(request.getName());
    Bytes value = ProtoValues.bytes(request.getValue());
    calls.run(
        caller,
        "campaign",
        name,
        ended ->
            new Candidate(clients.apply(who), context.node()::execute, name, value)
                .acquire(request.getLease(), ended)
                .thenApply(this::elected));
  }

  private CampaignResponse elected(Place place) {
    return CampaignResponse.newBuilder()
        .setHeader(context.header())
        .setLeader(
            LeaderKey.newBuilder()
                .setName(ProtoValues.byteString(place.name()))
                .setKey(ProtoValues.byteString(place.key()))
                .setRev(place.created())
                .setLease(place.lease()))
        .build();
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> caller) {
    context.respond(
        caller,
        Metering.WRITE,
        pipeline -> {
          LeaderKey leader = request.getLeader();
          Bytes key = ProtoValues.bytes(leader.getKey());
          Operation proclaim =
              Operation.put(key, ProtoValues.bytes(request.getValue()), TimeToLive.KEEP);
          return pipeline
              .submit(new Request.Commit(Transaction.when(isHeld(leader)).then(proclaim)))
              .thenApply(
                  result -> {
                    if (!result.succeeded()) {
                      throw notLeader();
                    }
                    return result;
                  });
        },
        unused -> ProclaimResponse.newBuilder().setHeader(context.header()).build());
  }

  private static Condition isHeld(LeaderKey leader) {
    if (leader.getKey().isEmpty()) {
      throw EtcdErrors.error(Status.UNKNOWN, "\"leader\" field must be provided");
    }
    return Condition.createRevision(
        ProtoValues.bytes(leader.getKey()), Comparison.EQUAL, leader.getRev());
  }

  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> caller) {
    LeaderKey leader = request.getLeader();
    context.respond(
        caller,
        Metering.WRITE,
        pipeline ->
            pipeline.submit(
                new Request.Commit(
                    Transaction.when(isHeld(leader))
                        .then(Operation.delete(ProtoValues.bytes(leader.getKey()))))),
        unused -> ResignResponse.newBuilder().setHeader(context.header()).build());
  }

  private static KeyRange candidates(LeaderRequest request) {
    return Place.queue(ProtoValues.bytes(request.getName()));
  }

  private static RangeQuery oldest(LeaderRequest request) {
    return RangeQuery.of(candidates(request)).orderBy(Order.CREATE_REVISION).limit(1);
  }

  private LeaderResponse response(Entry leader) {
    return LeaderResponse.newBuilder()
        .setHeader(context.header())
        .setKv(KvMessages.record(leader))
        .build();
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> caller) {
    context.respond(
        caller,
        Metering.REQUEST,
        pipeline ->
            pipeline
                .submit(new Request.Query(oldest(request)))
                .thenApply(ElectionService::requireLeader),
        found -> response(found.entries().getFirst()));
  }

  private static RangeResult requireLeader(RangeResult oldest) {
    if (oldest.entries().isEmpty()) {
      throw EtcdErrors.error(Status.UNKNOWN, "election: no leader");
    }
    return oldest;
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> caller) {
    Bytes name = ProtoValues.bytes(request.getName());
    calls.stream(caller, "observe", name, (client, stream) -> follow(client, request, stream));
  }

  /// Reads the leader at the revision of each change, so that no proclamation is left out.
  private void follow(
      Client client, LeaderRequest request, ServerCallStreamObserver<LeaderResponse> stream) {
    var unused = context.history().begin().join();
    RangeResult found = client.query(oldest(request));
    long first = found.revision();
    WatchOptions later = WatchOptions.DEFAULT.from(first + 1);
    try (Watch watch = client.watchPrefix(candidates(request).from(), later)) {
      long told = 0;
      while (!stream.isCancelled()) {
        for (Entry leader : found.entries()) {
          if (leader.keyValue().modRevision() != told) {
            told = leader.keyValue().modRevision();
            BlockingCalls.awaitReady(stream);
            stream.onNext(response(leader));
          }
        }
        WatchEvent event = watch.next();
        if (event instanceof WatchEvent.Canceled) {
          throw EtcdErrors.error(Status.UNAVAILABLE, "etcdserver: watch canceled");
        }
        if (event instanceof WatchEvent.Change && event.revision() > first) {
          try {
            found = client.query(oldest(request).at(event.revision()));
          } catch (CompactedException forgotten) {
            found = client.query(oldest(request));
            first = found.revision();
          }
        }
      }
    }
  }
}

package dengine.etcd.lock;

import dengine.api.Bytes;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.EtcdErrors;
import dengine.etcd.lease.LeaseRights;
import dengine.etcd.lock.WaitingKeys.Place;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.request.Metering;
import dengine.grpc.request.Request;
import dengine.kv.access.Caller;
import dengine.proto.etcd.LockGrpc;
import dengine.proto.etcd.LockRequest;
import dengine.proto.etcd.LockResponse;
import dengine.proto.etcd.UnlockRequest;
import dengine.proto.etcd.UnlockResponse;
import io.grpc.stub.StreamObserver;

/// Locks of etcd's clients.
public final class LockService extends LockGrpc.LockImplBase {

  private final EtcdContext context;
  private final BlockingCalls calls;
  private final LeaseRights leases;

  public LockService(EtcdContext context, BlockingCalls calls, LeaseRights leases) {
    this.leases = leases;
    this.context = context;
    this.calls = calls;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> caller) {
    Caller who = CallerInterceptor.ofThisCall();
    Bytes name = ProtoValues.bytes(request.getName());
    calls.run(
        caller,
        "lock",
        name,
        client -> {
          leases.check(who, request.getLease());
          WaitingKeys keys = new WaitingKeys(client);
          Place place = keys.enter(name, request.getLease(), Bytes.EMPTY);
          keys.awaitTurn(name, place);
          return LockResponse.newBuilder()
              .setHeader(context.header())
              .setKey(ProtoValues.byteString(place.key()))
              .build();
        });
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> caller) {
    context.answer(
        caller,
        Metering.WRITE,
        pipeline -> {
          if (request.getKey().isEmpty()) {
            throw EtcdErrors.emptyKey();
          }
          return pipeline.submit(new Request.Delete(ProtoValues.bytes(request.getKey())));
        },
        revision -> UnlockResponse.newBuilder().setHeader(context.header(revision)).build());
  }
}

package dengine.etcd.lock;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.kv.KvMessages;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.request.Metering;
import dengine.kv.access.Caller;
import dengine.kv.request.Request;
import dengine.proto.etcd.LockGrpc;
import dengine.proto.etcd.LockRequest;
import dengine.proto.etcd.LockResponse;
import dengine.proto.etcd.UnlockRequest;
import dengine.proto.etcd.UnlockResponse;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/// Implements etcd's Lock service.
///
/// @param clients returns a client with the caller's permissions
public record LockService(
    EtcdContext context, BlockingCalls calls, Function<Caller, AsyncClient> clients)
    implements LockGrpc.AsyncService {

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> caller) {
    Caller who = CallerInterceptor.ofThisCall();
    Bytes name = ProtoValues.bytes(request.getName());
    calls.run(
        caller,
        "lock",
        name,
        ended ->
            new Candidate(clients.apply(who), context.node()::execute, name, Bytes.EMPTY)
                .acquire(request.getLease(), ended)
                .thenApply(
                    place ->
                        LockResponse.newBuilder()
                            .setHeader(context.header())
                            .setKey(ProtoValues.byteString(place.key()))
                            .build()));
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> caller) {
    context.respond(
        caller,
        Metering.WRITE,
        pipeline -> pipeline.submit(new Request.Delete(KvMessages.key(request.getKey()))),
        revision -> UnlockResponse.newBuilder().setHeader(context.header(revision)).build());
  }
}

package dengine.grpc.service;

import com.google.protobuf.Message;
import dengine.api.InvalidRequestException;
import dengine.grpc.auth.AuditedCall;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.call.WireError;
import dengine.grpc.peer.GrpcTransport;
import dengine.kv.access.CallerAware;
import dengine.proto.v1.EraseFilesRequest;
import dengine.proto.v1.EraseFilesResponse;
import dengine.proto.v1.ErasureGrpc;
import dengine.proto.v1.PurgeRequest;
import dengine.proto.v1.PurgeResponse;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// The service `dengine.v1.Erasure`.
public final class ErasureRpcs extends ErasureGrpc.ErasureImplBase {
  private static final Duration DEFAULT_WAIT = Duration.ofSeconds(30);
  private static final long MAX_WAIT_MILLIS = Duration.ofDays(1).toMillis();

  /// What a node does for the calls. Neither method blocks.
  public interface Eraser {
    /// Drops old data from the replicated state.
    CompletableFuture<PurgeResponse> purge(Duration patience);

    /// Rids this node's files of what was deleted up to an index.
    CompletableFuture<EraseFilesResponse> eraseFiles(long index, Duration patience);
  }

  private final @Nullable Eraser eraser;
  private final UnaryResponder responder;

  private ErasureRpcs(@Nullable Eraser eraser, MemberServices.Port port) {
    this.eraser = eraser;
    this.responder = new UnaryResponder(port.network(), port.memory());
  }

  /// Serves the calls on a node's port.
  ///
  /// @param eraser null to reject them, because the data tools are off
  public static void serve(
      GrpcTransport transport, @Nullable Eraser eraser, @Nullable CallerAware users) {
    var service = new ErasureRpcs(eraser, MemberServices.portOf(transport)).bindService();
    var callers = new CallerInterceptor(users, transport.trust());
    transport.server().register(callers.guard(AuditedCall.around(service)), false);
  }

  @Override
  public void purge(PurgeRequest request, StreamObserver<PurgeResponse> caller) {
    respond(caller, request.getWaitMs(), Eraser::purge);
  }

  @Override
  public void eraseFiles(EraseFilesRequest request, StreamObserver<EraseFilesResponse> caller) {
    if (request.getIndex() < 1) {
      fail(
          caller, new InvalidRequestException("index", request.getIndex(), "the index from Purge"));
      return;
    }
    respond(caller, request.getWaitMs(), (node, wait) -> node.eraseFiles(request.getIndex(), wait));
  }

  private <T extends Message> void respond(
      StreamObserver<T> caller,
      long waitMillis,
      BiFunction<Eraser, Duration, CompletableFuture<T>> call) {
    Eraser node = eraser;
    if (node == null) {
      fail(
          caller,
          new InvalidRequestException(
              "the data tools are off on this node; set monitoring.data_tools = true"));
    } else if (waitMillis < 0 || waitMillis > MAX_WAIT_MILLIS) {
      fail(caller, new InvalidRequestException("wait_ms", waitMillis, "0 to " + MAX_WAIT_MILLIS));
    } else {
      Duration wait = waitMillis == 0 ? DEFAULT_WAIT : Duration.ofMillis(waitMillis);
      responder.respond(
          caller, () -> call.apply(node, wait), response -> response, why -> fail(caller, why));
    }
  }

  private static void fail(StreamObserver<?> caller, Throwable failure) {
    caller.onError(WireError.of(failure).asDetailedStatus());
  }
}

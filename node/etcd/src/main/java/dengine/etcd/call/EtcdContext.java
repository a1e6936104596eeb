package dengine.etcd.call;

import dengine.engine.Node;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.KeyValueStore;
import dengine.proto.etcd.ResponseHeader;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// The dependencies that all etcd services share.
///
/// @param node for the headers of responses
/// @param store what this node has applied
/// @param pipelines forward to the leader whatever it has to decide
/// @param responder responds to calls on the network threads
/// @param memory where events count until they are read
/// @param history begins with the first call
public record EtcdContext(
    Node node,
    KeyValueStore store,
    RequestPipelines pipelines,
    UnaryResponder responder,
    RequestMemory memory,
    HistoryStart history) {

  /// The header of a response.
  ///
  /// @param revision of what the response is about
  public ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(node.identity().clusterId())
        .setMemberId(node.id())
        .setRevision(revision)
        .setRaftTerm(node.role().term())
        .build();
  }

  /// The header of a response that is about no revision.
  public ResponseHeader header() {
    return header(store.revision());
  }

  /// Serves a unary call through the caller's pipeline, and responds with its result or with etcd's
  /// error for its failure.
  ///
  /// @param steps see [RequestPipeline#submitSteps]
  public <T, R> void respond(
      StreamObserver<R> caller,
      Metering metering,
      Function<RequestPipeline, CompletableFuture<T>> steps,
      Function<T, R> body) {
    RequestPipeline pipeline = pipelines.forCall();
    var unused = history.begin();
    responder.respond(
        caller,
        () -> pipeline.submitSteps(metering, steps),
        body,
        failure -> caller.onError(EtcdErrors.of(failure)));
  }
}

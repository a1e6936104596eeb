package dengine.etcd.call;

import dengine.engine.Node;
import dengine.grpc.auth.CallerClients;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.UnaryResponder;
import dengine.kv.KeyValueStore;
import dengine.proto.etcd.ResponseHeader;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// What the services share.
///
/// @param node for the headers of responses
/// @param store what this node has applied
/// @param clients with deadline and rights of each call; what the leader has to decide, they pass
///     on
/// @param responder answers calls on the threads of the network
/// @param memory where events count until they are read
/// @param history begins with the first call
public record EtcdContext(
    Node node,
    KeyValueStore store,
    CallerClients clients,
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

  /// Starts an operation, and answers with its result or with etcd's error for its failure.
  public <T, R> void answer(
      StreamObserver<R> caller, Supplier<CompletableFuture<T>> operation, Function<T, R> body) {
    var _ = history.begin();
    responder.answerInOtherProtocol(caller, operation, body, EtcdErrors::of);
  }
}

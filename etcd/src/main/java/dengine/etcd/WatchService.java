package dengine.etcd;

import dengine.embedded.EmbeddedClient;
import dengine.grpc.auth.CallerInterceptor;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.proto.etcd.WatchGrpc;
import dengine.proto.etcd.WatchRequest;
import dengine.proto.etcd.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Watches of etcd's clients.
final class WatchService extends WatchGrpc.WatchImplBase {

  private final EtcdContext context;
  private final WatchHub hub;
  private final Supplier<AccessRules> rules;
  private final Set<EtcdWatchStream> streams = ConcurrentHashMap.newKeySet();

  /// @param engine knows who may read what
  WatchService(EtcdContext context, EmbeddedClient engine) {
    this.context = context;
    this.rules = engine::rules;
    this.hub = new WatchHub(context.store(), context.node()::execute);
  }

  @Override
  public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> caller) {
    if (!(caller instanceof ServerCallStreamObserver<WatchResponse> call)) {
      throw new IllegalArgumentException("not a server's call: " + caller);
    }
    Caller who = CallerInterceptor.ofThisCall();
    EtcdWatchStream[] opened = new EtcdWatchStream[1];
    EtcdWatchStream stream =
        new EtcdWatchStream(
            context,
            hub,
            call,
            keys -> rules.get().mayReadAll(who, keys),
            () -> streams.remove(opened[0]));
    opened[0] = stream;
    streams.add(stream);
    return context.history().after(stream, call);
  }

  /// Rights have changed.
  void checkRights() {
    hub.run(() -> streams.forEach(EtcdWatchStream::checkRights));
  }

  /// Prepares the other nodes for these watches.
  void spreadHistory() {
    if (!streams.isEmpty()) {
      context.history().spread();
    }
  }

  /// Tells clients that ask for it that their watches are alive.
  void notifyProgress() {
    hub.run(() -> streams.forEach(EtcdWatchStream::notifyProgress));
  }

  /// For watches that wait for memory which other calls have held.
  void tryAgain() {
    hub.wakeForChanges();
  }
}

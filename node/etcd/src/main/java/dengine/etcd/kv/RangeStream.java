package dengine.etcd.kv;

import dengine.api.Entry;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.EtcdErrors;
import dengine.grpc.call.Calls;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.UnreadResponses;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.RangeResponse;
import dengine.proto.etcd.RangeStreamResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends a range of any size in pages, each when the client has read the one before. As in etcd,
/// only the last one has header, count and `more`.
///
/// A page counts as an unread response from before it is read until the client has it. The lock
/// guards that count, and which thread reads the next page.
final class RangeStream {

  private final EtcdContext context;
  private final RangeRequest request;
  private final ServerCallStreamObserver<RangeStreamResponse> caller;
  private final @Nullable SocketAddress connection = RemoteAddressInterceptor.ofThisCall();

  /// Reads the next page; null until the range is counted, while a page is read, and in the end.
  private @Nullable Runnable next;

  private long charged;
  private boolean over;

  RangeStream(
      EtcdContext context, StreamObserver<RangeStreamResponse> caller, RangeRequest request) {
    this.context = context;
    this.request = request;
    this.caller = Calls.serverSide(caller);
  }

  /// Whether the response comes in the order in which the store has the keys.
  static boolean hasPages(RangeRequest request) {
    return !request.getCountOnly()
        && request.getSortTarget() == RangeRequest.SortTarget.KEY
        && request.getSortOrder() != RangeRequest.SortOrder.DESCEND;
  }

  /// @param count counts the keys of the range for this caller
  void start(Supplier<CompletableFuture<RangeResult>> count) {
    caller.setOnCancelHandler(this::end);
    caller.setOnCloseHandler(this::end);
    caller.setOnReadyHandler(this::goOn);
    // Later pages are read from the history. To begin it takes a leader, which a serializable read
    // does not wait for.
    CompletableFuture<Long> history = context.history().begin();
    var unused =
        (request.getSerializable() ? CompletableFuture.completedFuture(0L) : history)
            .exceptionally(failure -> 0L)
            .thenCompose(ignored -> count.get())
            .thenAccept(this::counted)
            .exceptionally(this::fail);
  }

  private void counted(RangeResult all) {
    RequestMemory memory = context.memory();
    long own = memory.unread(connection);
    long expected = all.count() == 0 ? 0 : RangePages.PAGE_BYTES;
    if (expected > 0 && !memory.hasCapacityFor(own, expected)) {
      throw UnreadResponses.outOfMemory(true, expected, own, memory);
    }
    charge(expected);
    RangeQuery query = KvMessages.query(request);
    RangePages pages =
        new RangePages(context.store(), query.revision() > 0 ? query : query.at(all.revision()));
    await(() -> sendPage(pages, all));
  }

  private synchronized void await(Runnable page) {
    next = page;
    goOn();
  }

  private synchronized void goOn() {
    Runnable page = next;
    if (page != null && !over && caller.isReady()) {
      next = null;
      var unused =
          CompletableFuture.runAsync(page, context.node()::execute).exceptionally(this::fail);
    }
  }

  private void sendPage(RangePages pages, RangeResult all) {
    RangeResponse.Builder response = RangeResponse.newBuilder();
    for (Entry entry : pages.next()) {
      response.addKvs(KvMessages.record(entry));
    }
    if (!pages.hasNext()) {
      response.setHeader(context.header(all.revision())).setCount(all.count());
      response.setMore(pages.more());
    }
    RangeStreamResponse message =
        RangeStreamResponse.newBuilder().setRangeResponse(response).build();
    charge(Math.max(pages.hasNext() ? RangePages.PAGE_BYTES : 0, message.getSerializedSize()));
    caller.onNext(message);
    if (pages.hasNext()) {
      await(() -> sendPage(pages, all));
    } else {
      caller.onCompleted();
    }
  }

  /// Giving the old charge back shows that the client makes progress.
  private synchronized void charge(long bytes) {
    context.memory().countUnread(connection, -charged);
    charged = over ? 0 : bytes;
    context.memory().countUnread(connection, charged);
  }

  private @Nullable Void fail(Throwable failure) {
    caller.onError(EtcdErrors.of(failure));
    return null;
  }

  private synchronized void end() {
    over = true;
    charge(0);
  }
}

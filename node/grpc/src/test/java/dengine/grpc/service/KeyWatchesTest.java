package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.fixtures.fake.FakeStore;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The memory that watches take for events that their clients do not read.
@Timeout(60)
final class KeyWatchesTest {

  private static final Bytes KEY = Bytes.of("k");

  private final FakeStore store = new FakeStore();
  private final AtomicBoolean isRepairing = new AtomicBoolean();
  private final KeyWatches watches =
      new KeyWatches(10, 64 << 20, Runnable::run, unused -> {}, isRepairing::get);
  private final SlowCall call = new SlowCall();

  /// A caller that reads when it is told to.
  private static final class SlowCall extends ServerCallStreamObserver<WatchEvent> {

    final List<WatchEvent> sent = new CopyOnWriteArrayList<>();
    final CompletableFuture<Status> status = new CompletableFuture<>();
    private volatile boolean ready = true;
    private Runnable onReady = () -> {};
    private Runnable onCancel = () -> {};

    void read() {
      ready = true;
      onReady.run();
    }

    void leave() {
      onCancel.run();
    }

    @Override
    public void onNext(WatchEvent event) {
      sent.add(event);
      ready = false;
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {
      onReady = handler;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {
      onCancel = handler;
    }

    @Override
    public void onError(Throwable failure) {
      status.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void setCompression(String compression) {}
  }

  private FakeStore.Watched begin() {
    AsyncClient client = store;
    watches.watch(
        call,
        () -> client.watch(KEY, WatchOptions.DEFAULT),
        new KeyWatches.EventFormat<WatchEvent>() {
          @Override
          public @Nullable WatchEvent firstMessage(long revision) {
            return null;
          }

          @Override
          public WatchEvent event(WatchEvent event) {
            return event;
          }
        });
    return store.watches.remove();
  }

  private static WatchEvent put(int revision) {
    return new WatchEvent.Put(revision, KEY, Bytes.of(new byte[1000]), Optional.empty());
  }

  @Test
  void whatIsNotReadCountsUntilItIs() {
    FakeStore.Watched watched = begin();
    watched.events.offer(put(1));
    watched.events.offer(put(2));
    await().until(() -> watches.unread() > 1000);
    assertThat(call.sent).hasSize(1);

    call.read();
    await().until(() -> call.sent.size() == 2);
    call.read();

    await().until(() -> watches.unread() == 0);
  }

  @Test
  void aRepairSendsTheClientToAnotherNode() {
    FakeStore.Watched watched = begin();
    isRepairing.set(true);

    watched.events.offer(new WatchEvent.Progress(1));

    await().until(call.status::isDone);
    assertThat(call.status.join().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void watchThatEndsGivesItsMemoryBack() {
    FakeStore.Watched watched = begin();
    watched.events.offer(put(1));
    await().until(() -> watches.unread() > 1000);

    call.leave();

    await().until(() -> watches.unread() == 0 && watches.count() == 0);
  }
}

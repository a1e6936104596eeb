package dengine.grpc.service;

import dengine.api.ClusterUnavailableException;
import dengine.grpc.call.WireError;
import dengine.proto.v1.ExportedRows;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Sends the exports of one node, no faster than their callers read. Each has a thread, and one
/// page in memory. The store keeps old rows for as long as an export lasts, so their number and
/// their time are limited. Thread-safe.
final class ExportStreams implements AutoCloseable {
  static final int MAX_EXPORTS = 8;

  private static final long CHECK_MILLIS = 100;
  private static final long CLOSE_SECONDS = 2;

  /// How long an export waits for its caller.
  record Patience(Duration perPage, Duration inAll) {
    static final Patience STANDARD = new Patience(Duration.ofMinutes(2), Duration.ofHours(1));
  }

  private final Patience patience;
  private final Semaphore slots = new Semaphore(MAX_EXPORTS);
  private volatile boolean closed;

  ExportStreams(Patience patience) {
    this.patience = patience;
  }

  /// Must be called by the call's handler.
  ///
  /// @param open may block
  /// @param require fails unless the caller may still read a table
  void start(
      ServerCallStreamObserver<ExportedRows> call,
      Supplier<ServiceInspector.Export> open,
      Consumer<String> require,
      Executor blocking) {
    Sender sender = new Sender(call);
    if (slots.tryAcquire()) {
      blocking.execute(() -> sender.run(open, require));
    } else {
      sender.fail(
          closed
              ? stopping()
              : new ClusterUnavailableException(
                  "this node has reached its limit of %d exports; wait, or use another node"
                      .formatted(MAX_EXPORTS)));
    }
  }

  private static ClusterUnavailableException stopping() {
    return new ClusterUnavailableException("the node is stopping");
  }

  /// Waits briefly until the exports have released the store, which could not close otherwise.
  @Override
  public void close() {
    closed = true;
    try {
      boolean unused = slots.tryAcquire(MAX_EXPORTS, CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Sender {
    private final ServerCallStreamObserver<ExportedRows> call;
    private final Semaphore wakeUps = new Semaphore(0);
    private long waitedNanos;

    Sender(ServerCallStreamObserver<ExportedRows> call) {
      this.call = call;
      call.setOnReadyHandler(wakeUps::release);
      call.setOnCancelHandler(wakeUps::release);
    }

    void run(Supplier<ServiceInspector.Export> open, Consumer<String> require) {
      try (ServiceInspector.Export export = open.get()) {
        for (var page = export.next(); page.isPresent(); page = export.next()) {
          awaitCaller(export);
          if (!page.get().getTable().isEmpty()) {
            require.accept(page.get().getTable());
          }
          call.onNext(page.get());
        }
        call.onCompleted();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        fail(stopping());
      } catch (RuntimeException failure) {
        fail(failure);
      } finally {
        slots.release();
      }
    }

    private void awaitCaller(ServiceInspector.Export export) throws InterruptedException {
      long start = System.nanoTime();
      wakeUps.drainPermits();
      while (!closed && !call.isCancelled()) {
        export.requireSpace();
        long waited = System.nanoTime() - start;
        if (call.isReady()) {
          waitedNanos += waited;
          return;
        }
        if (waited > patience.perPage.toNanos()
            || waitedNanos + waited > patience.inAll.toNanos()) {
          throw new ClusterUnavailableException(
              "the export was read too slowly: a node waits %d s at a time, and %d s in all"
                  .formatted(patience.perPage.toSeconds(), patience.inAll.toSeconds()));
        }
        boolean unused = wakeUps.tryAcquire(CHECK_MILLIS, TimeUnit.MILLISECONDS);
      }
      throw closed ? stopping() : new ClusterUnavailableException("the caller has disconnected");
    }

    void fail(RuntimeException failure) {
      call.onError(WireError.of(failure).asDetailedStatus());
    }
  }
}

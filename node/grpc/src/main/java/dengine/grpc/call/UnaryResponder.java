package dengine.grpc.call;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Responds to unary calls when their futures complete. Responses are encoded on the event loop of
/// the call's connection, because the engine's threads have more urgent work.
public final class UnaryResponder {

  private final Executor network;
  private final UnreadResponses unread;

  /// Null on threads that run no event loop.
  private final ThreadLocal<@Nullable LoopCalls> ofThisLoop;

  /// @param network executor of the network
  /// @param memory where results count until they are read
  public UnaryResponder(Executor network, RequestMemory memory) {
    this.unread = new UnreadResponses(memory);
    this.network = network;
    this.ofThisLoop = ThreadLocal.withInitial(() -> LoopCalls.ofThisThread(network));
  }

  /// Runs a short task on a thread of the network, or on this thread once the network has stopped.
  public void onNetwork(Runnable task) {
    try {
      network.execute(task);
    } catch (RejectedExecutionException stopped) {
      task.run();
    }
  }

  /// A check for the current call, which rejects a large read whose response cannot be sent.
  ///
  /// [#respond] rejects it too, but only after the read's futures have received the result. Those
  /// may have reached the old generation while they waited. They then keep the dropped result alive
  /// until the whole heap is marked, and a burst of large reads causes full collections.
  public Consumer<Object> readCheck(StreamObserver<?> caller) {
    SocketAddress connection = RemoteAddressInterceptor.ofThisCall();
    return result -> unread.checkRead(connection, isCancelled(caller), result);
  }

  private static boolean isCancelled(StreamObserver<?> caller) {
    return caller instanceof ServerCallStreamObserver<?> call && call.isCancelled();
  }

  /// Starts an operation, and responds with its result.
  ///
  /// @param failed ends the call after a failure, in the form that the caller's protocol has for it
  public <T, R> void respond(
      StreamObserver<R> caller,
      Supplier<CompletableFuture<T>> operation,
      Function<T, R> body,
      Consumer<Throwable> failed) {
    BiConsumer<T, @Nullable Throwable> finish =
        (result, failure) -> {
          if (failure == null) {
            Calls.respond(caller, body.apply(result));
          } else {
            failed.accept(failure);
          }
        };
    Supplier<CompletableFuture<T>> counted =
        caller instanceof ServerCallStreamObserver<R> call ? counted(call, operation) : operation;
    LoopCalls calls = ofThisLoop.get();
    if (calls == null) {
      run(counted, finish, network);
    } else {
      calls.start(() -> run(counted, finish, calls::respond));
    }
  }

  /// The operation, whose result is counted or dropped by the thread that makes it: thousands may
  /// be made before the event loop looks at one.
  private <T> Supplier<CompletableFuture<T>> counted(
      ServerCallStreamObserver<?> call, Supplier<CompletableFuture<T>> operation) {
    UnreadResponses.Charge charge = unread.new Charge(RemoteAddressInterceptor.ofThisCall());
    Runnable release = charge::release;
    // Without a handler, responding to a caller that has gone away would also throw.
    call.setOnCancelHandler(release);
    call.setOnCloseHandler(release);
    return () -> {
      // Not a dependent future, which would wrap the failure.
      CompletableFuture<T> kept = new CompletableFuture<>();
      var unused =
          operation
              .get()
              .whenComplete(
                  (result, failure) -> {
                    Throwable problem = failure == null ? charge.take(result) : failure;
                    if (problem == null) {
                      kept.complete(result);
                    } else {
                      kept.completeExceptionally(problem);
                    }
                  });
      return kept;
    };
  }

  private static <T> void run(
      Supplier<CompletableFuture<T>> operation,
      BiConsumer<T, @Nullable Throwable> finish,
      Executor responseExecutor) {
    CompletableFuture<T> future = start(operation);
    // The response has been sent by then, so the resulting future is not needed.
    CompletableFuture<T> unused =
        future.isDone()
            ? future.whenComplete(finish)
            : future.whenCompleteAsync(finish, responseExecutor);
  }

  /// Starts an operation. An exception thrown at once counts as a failed future.
  private static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> operation) {
    try {
      return operation.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}

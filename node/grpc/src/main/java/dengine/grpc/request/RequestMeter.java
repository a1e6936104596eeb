package dengine.grpc.request;

import dengine.grpc.auth.AuditLog;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.TimedRequest;
import dengine.grpc.call.TimedRequest.Protocol;
import dengine.kv.access.Caller;
import dengine.kv.request.Request;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Counts and times one caller's requests.
record RequestMeter(RequestCounter counter, Protocol protocol, Caller caller) {

  /// Counts a request that is about to start.
  ///
  /// @param call names a request that submits nothing to the engine
  /// @return null if such a request is not timed
  @Nullable Measurement start(Metering metering, String call) {
    if (metering != Metering.NONE) {
      counter.countRequest();
    }
    return switch (metering) {
      case NONE, WAIT -> null;
      case REQUEST, WRITE -> new Measurement(metering == Metering.WRITE, call);
    };
  }

  /// One request in flight. Its steps and its completion are ordered by their futures.
  final class Measurement
      implements TimedRequest, BiConsumer<@Nullable Object, @Nullable Throwable> {
    private final long start = System.nanoTime();
    private final boolean isWrite;
    private final String call;
    private @Nullable Request<?> lastStep;
    private Supplier<String> subject = () -> "";
    private @Nullable Throwable failure;

    private Measurement(boolean isWrite, String call) {
      this.isWrite = isWrite;
      this.call = call;
    }

    void step(Request<?> request) {
      lastStep = request;
    }

    /// Sets what the slow request log shows in place of a key prefix.
    void show(Supplier<String> name) {
      subject = name;
    }

    void endWith(CompletableFuture<?> result) {
      var unused = result.whenComplete(this);
    }

    @Override
    public void accept(@Nullable Object result, @Nullable Throwable thrown) {
      long nanos = System.nanoTime() - start;
      failure = thrown;
      if (isWrite && thrown == null) {
        counter.countWrite(nanos);
      }
      counter.completed(this, nanos);
    }

    @Override
    public Protocol protocol() {
      return protocol;
    }

    @Override
    public boolean isWrite() {
      return isWrite;
    }

    @Override
    public String describe() {
      return "user=%s call=%s prefix=%s result=%s"
          .formatted(
              AuditLog.quoted(caller.user()),
              lastStep == null ? call : RequestAudit.call(lastStep),
              AuditLog.quoted(lastStep == null ? subject.get() : KeyPrefix.of(lastStep).toString()),
              RequestAudit.outcome(failure));
    }
  }
}

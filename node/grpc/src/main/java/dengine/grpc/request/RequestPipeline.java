package dengine.grpc.request;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Swap;
import dengine.api.TimeToLive;
import dengine.api.WriteNumber;
import dengine.api.expiry.Expiry;
import dengine.grpc.request.RequestMeter.Measurement;
import dengine.kv.access.Caller;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Takes one caller's requests to the engine: the reads and writes of the native protocol, of
/// etcd's gRPC and JSON, and of the cluster page. A request passes these stages:
///
/// 1. **Authenticate.** `CallerInterceptor` identifies the caller once per call or stream, by token
///    or certificate. `HttpCallers` does so for the cluster page.
/// 2. **Authorize.** The interceptor checks the `MethodPermission`. [RequestPipelines] then binds a
///    pipeline to the caller. The engine checks key permissions itself, for a write when its entry
///    is applied and for a read at the revision read: an earlier check could use outdated rules.
/// 3. **Audit.** [RequestAudit] logs the request with its outcome, even if the engine denies it.
/// 4. **Count.** [RequestMeter] counts and times it, as its [Metering] says.
/// 5. **Execute.** The engine runs it with the caller's permissions and the call's deadline.
///
/// Some of etcd's requests are not a single call to the engine, so their service executes them and
/// uses [#track] for the other stages: watches, calls that wait for a lock or an election, and
/// lease keepalives, which share one log entry among all callers. `RangeStream` submits its first
/// query here, then reads its pages from the store.
///
/// Administration and authentication calls do not use a pipeline in any protocol.
///
/// Immutable and thread-safe. Never blocks.
public final class RequestPipeline {

  private final AsyncClient engine;
  private final @Nullable RequestAudit audit;
  private final @Nullable RequestMeter meter;

  /// The client request whose steps this pipeline runs, if any.
  private final @Nullable Measurement enclosing;

  /// @param engine has the caller's permissions
  /// @param audit null while the audit log is off
  /// @param meter null if these requests are not counted
  RequestPipeline(AsyncClient engine, @Nullable RequestAudit audit, @Nullable RequestMeter meter) {
    this(engine, audit, meter, null);
  }

  private RequestPipeline(
      AsyncClient engine,
      @Nullable RequestAudit audit,
      @Nullable RequestMeter meter,
      @Nullable Measurement enclosing) {
    this.engine = engine;
    this.audit = audit;
    this.meter = meter;
    this.enclosing = enclosing;
  }

  /// A pipeline whose requests are audited but not counted.
  ///
  /// @param engine has the caller's permissions
  /// @param origin the caller's host
  public static RequestPipeline uncounted(AsyncClient engine, Caller caller, String origin) {
    return new RequestPipeline(engine, RequestAudit.ifEnabled(caller, origin), null);
  }

  /// See [AsyncClient#atLeast].
  public RequestPipeline atLeast(long revision) {
    return new RequestPipeline(engine.atLeast(revision), audit, meter, enclosing);
  }

  /// See [AsyncClient#viaLeader].
  public RequestPipeline viaLeader() {
    return new RequestPipeline(engine.viaLeader(), audit, meter, enclosing);
  }

  /// See [AsyncClient#numbered].
  public RequestPipeline deduplicated(WriteNumber number) {
    return new RequestPipeline(engine.numbered(number), audit, meter, enclosing);
  }

  /// Audits, counts and executes a request.
  ///
  /// @return the engine's own future; a dependent one would wrap its exception
  public <T> CompletableFuture<T> submit(Request<T> request) {
    Measurement own = start(Metering.of(request), "-");
    Measurement current = own == null ? enclosing : own;
    if (current != null) {
      current.step(request);
    }
    CompletableFuture<T> result = execute(request);
    if (own != null) {
      own.endWith(result);
    }
    if (audit != null) {
      audit.logOutcome(request, result);
    }
    return result;
  }

  /// Runs a client request that takes any number of engine requests, such as an etcd transaction
  /// that reads past revisions. It is counted once, even if it fails before its first step.
  ///
  /// @param steps submits them to the pipeline it is given, which audits but does not count them
  public <T> CompletableFuture<T> submitSteps(
      Metering metering, Function<RequestPipeline, CompletableFuture<T>> steps) {
    if (meter == null) {
      return steps.apply(this);
    }
    Measurement whole = start(metering, "-");
    CompletableFuture<T> result = steps.apply(new RequestPipeline(engine, audit, null, whole));
    if (whole != null) {
      whole.endWith(result);
    }
    return result;
  }

  /// Audits and counts a request that its service executes.
  ///
  /// @param call names the request in the audit log
  /// @param subject the keys or name that it concerns; only called while the audit log is on
  public Outcome track(Metering metering, String call, Supplier<String> subject) {
    Measurement measurement = start(metering, call);
    return failure -> {
      if (measurement != null) {
        measurement.accept(null, failure);
      }
      if (audit != null) {
        audit.log(call, subject.get(), failure);
      }
    };
  }

  /// Where the service reports how a [tracked][#track] request ended.
  @FunctionalInterface
  public interface Outcome {
    /// Must be called once.
    ///
    /// @param failure null if the request succeeded
    void report(@Nullable Throwable failure);
  }

  private @Nullable Measurement start(Metering metering, String call) {
    return meter == null ? null : meter.start(metering, call);
  }

  @SuppressWarnings("unchecked") // each request declares the result type of its method
  private <T> CompletableFuture<T> execute(Request<T> request) {
    CompletableFuture<?> result =
        switch (request) {
          case Request.Put(var key, var value, var expiry) -> put(key, value, expiry);
          case Request.Get(var key, var policy) -> engine.get(key, policy);
          case Request.GetMany(var keys, var policy) -> engine.getMany(keys, policy);
          case Request.Query(var query) -> engine.query(query);
          case Request.Delete(var key) -> engine.delete(key);
          case Request.CompareAndSwap(var key, var expected, var value, var expiry) ->
              compareAndSwap(key, expected, value, expiry);
          case Request.Commit(var transaction) -> engine.commit(transaction);
          case Request.Compact(long revision) -> engine.compact(revision);
          case Request.Lease(var operation) -> engine.lease(operation);
          case Request.ScanPage(var scan) -> engine.scan(scan);
          case Request.TimeLeft(var key) -> engine.timeLeft(key);
          case Request.WatchKey(var key, var options) -> engine.watch(key, options);
          case Request.WatchPrefix(var prefix, var options) -> engine.watchPrefix(prefix, options);
          case Request.WatchRange(var keys, var options) -> engine.watchRange(keys, options);
          case Request.ListMembers() -> engine.members();
          case Request.FindLeader() -> engine.leader();
        };
    return (CompletableFuture<T>) result;
  }

  private CompletableFuture<Long> put(Bytes key, Bytes value, Expiry expiry) {
    if (engine instanceof ExpiringWrites writes) {
      return writes.put(key, value, expiry);
    }
    return expiry instanceof Expiry.Never
        ? engine.put(key, value)
        : engine.put(key, value, TimeToLive.ofMillis(expiry.encode()));
  }

  private CompletableFuture<Swap> compareAndSwap(
      Bytes key, Optional<Bytes> expected, Bytes value, Expiry expiry) {
    if (engine instanceof ExpiringWrites writes) {
      return writes.compareAndSwap(key, expected, value, expiry);
    }
    return expiry instanceof Expiry.Never
        ? engine.compareAndSwap(key, expected, value)
        : engine.compareAndSwap(key, expected, value, TimeToLive.ofMillis(expiry.encode()));
  }
}

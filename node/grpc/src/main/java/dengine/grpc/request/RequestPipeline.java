package dengine.grpc.request;

import dengine.api.WriteNumber;
import dengine.grpc.request.RequestMeter.Measurement;
import dengine.kv.access.Caller;
import dengine.kv.request.Request;
import dengine.kv.request.RequestContext;
import dengine.kv.request.RequestService;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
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
/// 5. **Execute.** The [RequestService] runs it as that caller, within the call's deadline.
///
/// Some of etcd's requests are not a single call to the engine, so their service executes them and
/// uses [#track] for the other stages: watches, calls that wait for a lock or an election, and
/// lease keepalives, which share one log entry among all callers. `RangeStream` submits its first
/// query here, then reads its pages from the store. The calls to an application's service are
/// tracked too.
///
/// Administration and authentication calls do not use a pipeline in any protocol.
///
/// Immutable and thread-safe. Never blocks.
public final class RequestPipeline {

  private final RequestService service;
  private final RequestContext context;
  private final @Nullable RequestAudit audit;
  private final @Nullable RequestMeter meter;

  /// The client request whose steps this pipeline runs, if any.
  private final @Nullable Measurement enclosing;

  /// @param audit null while the audit log is off
  /// @param meter null if these requests are not counted
  RequestPipeline(
      RequestService service,
      RequestContext context,
      @Nullable RequestAudit audit,
      @Nullable RequestMeter meter,
      @Nullable Measurement enclosing) {
    this.service = service;
    this.context = context;
    this.audit = audit;
    this.meter = meter;
    this.enclosing = enclosing;
  }

  /// A pipeline whose requests are audited but not counted.
  ///
  /// @param origin the caller's host
  public static RequestPipeline uncounted(
      RequestService service, Caller caller, String origin, Duration deadline) {
    RequestContext context = RequestContext.ofRemote(caller, deadline);
    return new RequestPipeline(
        service, context, RequestAudit.ifEnabled(caller, origin), null, null);
  }

  /// The user whose requests these are.
  public Caller caller() {
    return Objects.requireNonNullElse(context.caller(), Caller.NOBODY);
  }

  /// How long a request may take.
  public Duration deadline() {
    return context.deadline();
  }

  /// See [RequestContext#minRevision].
  public RequestPipeline atLeast(long revision) {
    return new RequestPipeline(service, context.atLeast(revision), audit, meter, enclosing);
  }

  /// See [RequestContext#viaLeader].
  public RequestPipeline viaLeader() {
    return new RequestPipeline(service, context.withForwarding(), audit, meter, enclosing);
  }

  /// See [RequestContext#number].
  public RequestPipeline deduplicated(WriteNumber number) {
    return new RequestPipeline(service, context.deduplicated(number), audit, meter, enclosing);
  }

  /// See [RequestContext#resultCheck].
  public RequestPipeline withResultCheck(Consumer<Object> check) {
    return new RequestPipeline(service, context.withResultCheck(check), audit, meter, enclosing);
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
    CompletableFuture<T> result = service.submit(request, context);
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
    CompletableFuture<T> result =
        steps.apply(new RequestPipeline(service, context, audit, null, whole));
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
    return outcome(start(metering, call), call, subject);
  }

  /// Like [#track], for a subject that is not confidential, so the slow request log shows it too.
  public Outcome trackByName(Metering metering, String call, Supplier<String> name) {
    Measurement measurement = start(metering, call);
    if (measurement != null) {
      measurement.show(name);
    }
    return outcome(measurement, call, name);
  }

  private Outcome outcome(
      @Nullable Measurement measurement, String call, Supplier<String> subject) {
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
}

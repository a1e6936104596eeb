package dengine.grpc.service;

import dengine.api.InvalidRequestException;
import dengine.api.Leader;
import dengine.api.PermissionDeniedException;
import dengine.api.spi.AsyncCalls;
import dengine.grpc.auth.AuditedCall;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.request.RequestPipelines;
import dengine.grpc.service.ServicePermissions.Part;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerAware;
import dengine.kv.request.Futures;
import dengine.kv.request.RequestService;
import dengine.proto.v1.ExportRowsRequest;
import dengine.proto.v1.ExportedRows;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.FetchEvents;
import dengine.proto.v1.IndexProblems;
import dengine.proto.v1.IndexReference;
import dengine.proto.v1.InterveneRequest;
import dengine.proto.v1.InterveneResponse;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ListServicesResponse;
import dengine.proto.v1.ListTimersRequest;
import dengine.proto.v1.LookUpRowsRequest;
import dengine.proto.v1.QueryRequest;
import dengine.proto.v1.ReadChangesRequest;
import dengine.proto.v1.ReadChangesResponse;
import dengine.proto.v1.ReadRowsRequest;
import dengine.proto.v1.RowPage;
import dengine.proto.v1.ServiceInfo;
import dengine.proto.v1.SubmitRequest;
import dengine.proto.v1.TimerPage;
import dengine.proto.v1.VerifiedPage;
import dengine.proto.v1.VerifyIndexRequest;
import io.grpc.ServerInterceptors;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The services of a node, for HTTP, the console and the operators' tools. It checks permissions
/// and writes the audit log as the gRPC calls do. Its futures fail with a `DEngineException`, which
/// is not wrapped. Thread-safe.
public final class ServiceGateway implements AutoCloseable {
  /// The services in a node's store, whether it runs them or not.
  public interface Store {
    /// May wait for the disk.
    List<String> names();

    /// Unless the node runs that service, see [ServiceGateway#needsOnlyTheStore].
    ServiceInspector inspector(String name);

    /// Serves the node's other requests.
    RequestService requests();

    /// The leader, if it is known and serves.
    Optional<Leader> leader();

    /// Adds to the node's status the sizes and tables that its caller may see.
    void showInStatus(Function<ServiceInfo, Optional<ServiceInfo>> visible);
  }

  private final Store store;
  private final RequestService requests;
  private final ExportStreams exports = new ExportStreams(ExportStreams.Patience.STANDARD);
  private final ServiceRouter router;
  private final ReplicatedServiceCalls calls;
  private final ServiceOptions options;

  /// @param services those that the node runs
  /// @param users null if the node has none
  public ServiceGateway(
      List<ReplicatedService> services,
      Store store,
      @Nullable CallerAware users,
      ServiceOptions options) {
    this.store = store;
    this.requests = store.requests();
    this.router = new ServiceRouter(services, new ServicePermissions(users));
    this.calls = new ReplicatedServiceCalls(router, options, 0, () -> 0);
    this.options = options;
    services.forEach(ReplicatedService::open);
  }

  /// The pipeline for the calls of an authenticated user.
  public RequestPipeline callsOf(Caller caller, String origin) {
    return RequestPipeline.uncounted(requests, caller, origin, options.defaultDeadline());
  }

  /// Fails unless the caller may use a command or a query, before its body is looked at.
  public void requirePermission(
      RequestPipeline pipeline, String service, boolean isQuery, String name) {
    try {
      router
          .permissions()
          .require(pipeline.caller(), service, isQuery ? Part.QUERY : Part.COMMAND, () -> name);
    } catch (PermissionDeniedException denied) {
      pipeline.trackByName(Metering.NONE, isQuery ? "query" : "submit", () -> name).report(denied);
      throw denied;
    }
  }

  /// Applies a command.
  ///
  /// @param formerKey see [ReplicatedService.Key#former]; empty for none
  /// @param invalid if not null, the command is rejected with it, unless its idempotency key has
  ///     the outcome of an identical one
  public CompletableFuture<ReplicatedService.Response> submit(
      RequestPipeline pipeline,
      SubmitRequest request,
      String formerKey,
      @Nullable InvalidRequestException invalid) {
    return calls.submit(pipeline, request, formerKey, invalid);
  }

  /// Runs a query.
  public CompletableFuture<ReplicatedService.Response> query(
      RequestPipeline pipeline, QueryRequest request) {
    return calls.query(pipeline, request, pipeline.deadline(), false);
  }

  /// Fetches the next page of events.
  public CompletableFuture<ReplicatedService.Events> events(
      RequestPipeline pipeline, FetchEvents request) {
    return calls.events(pipeline, request);
  }

  /// A request for the page after another one.
  public static FetchEvents.Builder after(ReplicatedService.Events page) {
    return FetchEvents.newBuilder()
        .setAfter(page.end())
        .setSource(ReplicatedServiceCalls.write(page.source()));
  }

  /// Describes the services that a caller may know about. May wait for the disk.
  public ListServicesResponse list(Caller caller) {
    ListServicesResponse.Builder response = ListServicesResponse.newBuilder();
    for (String name : store.names()) {
      router
          .permissions()
          .visible(caller, store.inspector(name).describe())
          .ifPresent(response::addServices);
    }
    store.leader().ifPresent(it -> response.setLeaderAddress(it.address()));
    return response.build();
  }

  /// An empty name stands for the only service that the node runs.
  private String nameOf(String service) {
    return service.isEmpty() ? router.named(service).name() : service;
  }

  boolean runsAny() {
    return !router.services().isEmpty();
  }

  /// Streams an export. A caller that loses the permission for a table gets no more of its rows.
  void export(
      RequestPipeline pipeline,
      ExportRowsRequest request,
      ServerCallStreamObserver<ExportedRows> call,
      Executor blocking) {
    Consumer<String> require =
        table ->
            router
                .permissions()
                .require(pipeline.caller(), nameOf(request.getService()), Part.TABLE, () -> table);
    exports.start(
        call,
        () -> {
          request.getTablesList().forEach(require);
          return openExport(pipeline, nameOf(request.getService()), request);
        },
        require,
        blocking);
  }

  private ServiceInspector.Export openExport(
      RequestPipeline pipeline, String service, ExportRowsRequest request) {
    ServicePermissions permissions = router.permissions();
    ServiceInspector inspector = store.inspector(service);
    // The names of hidden tables are only for those who may use some part of the service.
    if (request.getTablesList().isEmpty()
        && permissions.visible(pipeline.caller(), inspector.describe()).isEmpty()) {
      permissions.require(pipeline.caller(), service, Part.TABLE, () -> "*");
    }
    Predicate<String> mayRead =
        table -> permissions.permits(pipeline.caller(), service, Part.TABLE, () -> table);
    var opening = inspector.export(request, mayRead, pipeline.deadline());
    opening.handle((export, failure) -> true).join();
    return Futures.resultOf(opening);
  }

  /// Reads the next page of a mirror. Unlike an export, it never leaves out a table that the caller
  /// may not read, because a later permission would leave the copy with only some of its rows.
  CompletableFuture<ReadChangesResponse> changes(
      RequestPipeline pipeline, ReadChangesRequest request) {
    String service = nameOf(request.getService());
    ServicePermissions permissions = router.permissions();
    Consumer<String> require =
        table -> {
          if (!permissions.permits(pipeline.caller(), service, Part.TABLE, () -> table)) {
            // The caller may not even learn the names of the tables.
            String named = request.getTablesCount() == 0 ? "*" : table;
            throw permissions.denial(pipeline.caller(), service, Part.TABLE, named);
          }
        };
    return store.inspector(service).changes(request, require, pipeline.deadline());
  }

  /// Reads a page of timers.
  public CompletableFuture<TimerPage> timers(RequestPipeline pipeline, ListTimersRequest request) {
    return read(
        pipeline,
        "timers",
        request.getService(),
        Part.TIMERS,
        "",
        it -> it.timers(request, pipeline.deadline()));
  }

  /// Reads a page of the events on which unordered consumers have failed.
  public CompletableFuture<FailedEventPage> failedEvents(
      RequestPipeline pipeline, ListFailedEventsRequest request) {
    return read(
        pipeline,
        "failed-events",
        request.getService(),
        Part.EVENTS,
        "",
        it -> it.failedEvents(request, pipeline.deadline()));
  }

  /// Reads a page of rows.
  public CompletableFuture<RowPage> rows(RequestPipeline pipeline, ReadRowsRequest request) {
    return read(
        pipeline,
        "rows",
        request.getService(),
        Part.TABLE,
        request.getTable(),
        it -> it.rows(request, pipeline.deadline()));
  }

  /// Reads a page of the rows that an index finds.
  public CompletableFuture<RowPage> lookUp(RequestPipeline pipeline, LookUpRowsRequest request) {
    return read(
        pipeline,
        "rows",
        request.getService(),
        Part.TABLE,
        request.getTable(),
        it -> it.lookUp(request, pipeline.deadline()));
  }

  /// Names the first rows that keep an index from being ready.
  public CompletableFuture<IndexProblems> indexProblems(
      RequestPipeline pipeline, IndexReference index) {
    return read(
        pipeline,
        "index-problems",
        index.getService(),
        Part.TABLE,
        index.getTable(),
        it -> it.indexProblems(index, pipeline.deadline()));
  }

  CompletableFuture<VerifiedPage> verifyIndex(
      RequestPipeline pipeline, VerifyIndexRequest request) {
    return read(
        pipeline,
        "verify-index",
        request.getIndex().getService(),
        Part.TABLE,
        request.getIndex().getTable(),
        it -> it.verifyIndex(request, pipeline.deadline()));
  }

  private <T> CompletableFuture<T> read(
      RequestPipeline pipeline,
      String call,
      String service,
      Part part,
      String name,
      Function<ServiceInspector, CompletableFuture<T>> read) {
    var tracked = pipeline.track(Metering.NONE, call, () -> (service + " " + name).strip());
    CompletableFuture<T> result =
        AsyncCalls.start(
            () -> {
              String found = nameOf(service);
              router.permissions().require(pipeline.caller(), found, part, () -> name);
              return read.apply(store.inspector(found));
            });
    var unused = result.whenComplete((page, failure) -> tracked.report(failure));
    return result;
  }

  /// Whether a node can carry out an intervention without running the service.
  static boolean needsOnlyTheStore(InterveneRequest request) {
    return request.hasRemoveConsumer() || request.hasRetryEvents() || request.hasDiscardEvents();
  }

  /// The call that carries it is audited.
  CompletableFuture<InterveneResponse> intervene(
      RequestPipeline pipeline, InterveneRequest request) {
    return AsyncCalls.start(
        () -> {
          router.permissions().requireAdministrator(pipeline.caller());
          ServiceInspector inspector =
              needsOnlyTheStore(request)
                  ? store.inspector(nameOf(request.getService()))
                  : router.named(request.getService()).inspector();
          return inspector.intervene(request, pipeline.deadline());
        });
  }

  /// Serves `dengine.v1.ServiceTools` on a node's port.
  ///
  /// @param gateway null to reject its calls, because the tools are off
  /// @param blocking runs what may wait for the disk
  public static void serveTools(
      GrpcTransport transport,
      @Nullable ServiceGateway gateway,
      @Nullable CallerAware users,
      Executor blocking) {
    if (gateway != null) {
      gateway.store.showInStatus(
          service -> gateway.router.permissions().visible(CallerInterceptor.ofThisCall(), service));
    }
    var rpcs = new ServiceToolRpcs(gateway, MemberServices.portOf(transport), blocking);
    var service = ServerInterceptors.intercept(rpcs.bindService(), new RemoteAddressInterceptor());
    var callers = new CallerInterceptor(users, transport.trust());
    transport.server().register(callers.guard(AuditedCall.around(service)), false);
  }

  /// The pipelines of gRPC calls.
  RequestPipelines pipelines(RequestCounter counter) {
    return new RequestPipelines(requests, options, counter);
  }

  /// Ends the calls that wait for events, and the exports.
  @Override
  public void close() {
    router.services().forEach(ReplicatedService::close);
    exports.close();
  }
}

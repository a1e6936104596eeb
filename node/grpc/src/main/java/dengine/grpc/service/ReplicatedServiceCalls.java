package dengine.grpc.service;

import com.google.protobuf.UnsafeByteOperations;
import dengine.api.InvalidRequestException;
import dengine.api.KeyReusedException;
import dengine.api.PermissionDeniedException;
import dengine.api.idempotency.IdempotencyKeys;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.ServiceFailedException;
import dengine.api.spi.AsyncCalls;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.request.Metering;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.service.ReplicatedService.Events;
import dengine.grpc.service.ReplicatedService.Response;
import dengine.grpc.service.ServicePermissions.Part;
import dengine.kv.access.Caller;
import dengine.proto.v1.EventPage;
import dengine.proto.v1.EventSource;
import dengine.proto.v1.FetchEvents;
import dengine.proto.v1.QueryRequest;
import dengine.proto.v1.ServiceResponse;
import dengine.proto.v1.SubmitRequest;
import dengine.proto.v1.Ticket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Translates between the messages of `service.proto` and a [ReplicatedService], and audits and
/// counts each request. Sessions and plain gRPC calls share it. Thread-safe.
record ReplicatedServiceCalls(
    ServiceRouter router, ServiceOptions options, long clusterId, LongSupplier clusterIdentity) {

  /// The name of a request's record. The rest may be confidential, so it is never logged. A name
  /// with escapes counts as empty, which only an administrator may use.
  private static final Pattern NAME = Pattern.compile("\\s*+\\{\\s*+\"([^\"\\\\]{1,100})\"");

  /// A query keeps running after its caller has left, so even an infinite deadline needs an end.
  private static final Duration MAX_QUERY_TIME = Duration.ofDays(1);

  private static final Duration MAX_SPREAD_WAIT = Duration.ofMillis(500);

  CompletableFuture<Response> submit(RequestPipeline pipeline, SubmitRequest request) {
    return submit(pipeline, request, request.getOnce().getKey(), null);
  }

  /// @param invalid why the command must not run; null if the caller has found no reason
  CompletableFuture<Response> submit(
      RequestPipeline pipeline,
      SubmitRequest request,
      String formerKey,
      @Nullable InvalidRequestException invalid) {
    SubmitRequest.Once once = request.getOnce();
    byte[] command =
        (request.hasOnce() ? once.getCommandBytes() : request.getCommandBytes()).toByteArray();
    Supplier<String> name =
        () -> name(request.hasOnce() ? once.getCommand() : request.getCommand());
    var tracked = pipeline.trackByName(Metering.WRITE, "submit", name);
    var ticket = request.hasTicket() ? read(request.getTicket()) : null;
    Caller caller = pipeline.caller();
    return report(
        AsyncCalls.start(
            () -> {
              if (request.hasOnce()) {
                IdempotencyKeys.requireValid(once.getKey());
              }
              ReplicatedService service =
                  router.forRequest(caller, request.getService(), Part.COMMAND, name);
              InvalidRequestException why =
                  invalid == null && request.getComplete() ? gapIn(command, service) : invalid;
              Duration deadline = pipeline.deadline();
              var key = new ReplicatedService.Key(once.getKey(), formerKey);
              return why == null
                  ? service.submit(command, ticket, caller.user(), key, deadline)
                  : service.recall(command, caller.user(), key, deadline, why);
            }),
        tracked);
  }

  private static @Nullable InvalidRequestException gapIn(
      byte[] command, ReplicatedService service) {
    try {
      service.requireComplete(command, false);
      return null;
    } catch (InvalidRequestException incomplete) {
      return incomplete;
    }
  }

  private static ReplicatedService.Ticket read(Ticket ticket) {
    return new ReplicatedService.Ticket(
        ticket.getCaller(), ticket.getNumber(), ticket.getOldestPending(), ticket.getSince());
  }

  static ReplicatedService.Source read(EventSource source) {
    return new ReplicatedService.Source(source.getNodeId(), source.getAppliedIndex());
  }

  static EventSource write(ReplicatedService.Source source) {
    return EventSource.newBuilder()
        .setNodeId(source.node())
        .setAppliedIndex(source.appliedIndex())
        .build();
  }

  /// The server's cap on deadlines bounds only the wait for the query to start, so that a report
  /// can run for longer.
  ///
  /// @param asked the caller's own timeout
  /// @param isSpread whether the caller would try the leader if this node kept the query waiting
  CompletableFuture<Response> query(
      RequestPipeline pipeline, QueryRequest request, Duration asked, boolean isSpread) {
    Duration limit = min(asked, MAX_QUERY_TIME);
    Duration wait = isSpread ? min(asked.dividedBy(2), MAX_SPREAD_WAIT) : pipeline.deadline();
    byte[] query = request.getQueryBytes().toByteArray();
    var tracked = pipeline.trackByName(Metering.REQUEST, "query", () -> name(request.getQuery()));
    var policy = options.readPolicy(request.hasPolicy(), request.getPolicy());
    return report(
        AsyncCalls.start(
            () -> {
              ReplicatedService service =
                  router.forRequest(
                      pipeline.caller(),
                      request.getService(),
                      Part.QUERY,
                      () -> name(request.getQuery()));
              if (request.getComplete()) {
                service.requireComplete(query, true);
              }
              return service.query(query, pipeline.caller().user(), policy, wait, limit);
            }),
        tracked);
  }

  private static Duration min(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private static String name(String json) {
    Matcher name = NAME.matcher(json);
    return name.lookingAt() ? name.group(1) : "";
  }

  private static CompletableFuture<Response> report(
      CompletableFuture<Response> result, RequestPipeline.Outcome tracked) {
    String trace = CommandSpans.INSTANCE.current();
    var unused =
        result.whenComplete(
            (response, failure) -> {
              try (var unusedScope = CommandSpans.INSTANCE.enter(trace)) {
                tracked.report(failure == null ? problem(response) : failure);
              }
            });
    return result;
  }

  /// What the logs show instead of `ok`.
  private static @Nullable Throwable problem(Response response) {
    return switch (response.kind()) {
      case RESULT, FORGOTTEN -> null;
      case REJECTED -> new CommandRejectedException(response.text());
      case FAILED -> new ServiceFailedException(response.text(), null);
      case KEY_REUSED -> new KeyReusedException(response.text());
      case EXPIRED -> new TicketExpiredException();
    };
  }

  /// A page without events is not audited, because an idle subscriber gets one every few seconds.
  CompletableFuture<Events> events(RequestPipeline pipeline, FetchEvents request) {
    var after = request.hasAfter() ? OptionalLong.of(request.getAfter()) : OptionalLong.empty();
    Duration wait = options.capped(Duration.ofMillis(Integer.toUnsignedLong(request.getWaitMs())));
    int maxEvents = request.getMaxEvents() > 0 ? request.getMaxEvents() : Integer.MAX_VALUE;
    CompletableFuture<Events> result =
        AsyncCalls.start(
            () ->
                router
                    .forEvents(pipeline.caller(), request.getService())
                    .events(
                        after, read(request.getSource()), maxEvents, wait, pipeline.deadline()));
    var unused =
        result.whenComplete(
            (page, failure) -> {
              if (failure instanceof PermissionDeniedException) {
                pipeline.track(Metering.NONE, "events", request::getService).report(failure);
              } else if (page != null && !page.values().isEmpty()) {
                pipeline
                    .track(Metering.NONE, "events", () -> (page.after() + 1) + " to " + page.end())
                    .report(null);
              }
            });
    return result;
  }

  static ServiceResponse write(Response response) {
    ServiceResponse.Builder message =
        ServiceResponse.newBuilder()
            .setAppliedIndex(response.appliedIndex())
            .setLeaderId(response.leader());
    if (!response.code().isEmpty()) {
      message.setCode(response.code()).putAllDetails(response.details());
    }
    return (switch (response.kind()) {
          case RESULT -> message.setResultBytes(UnsafeByteOperations.unsafeWrap(response.utf8()));
          case REJECTED -> message.setRejected(response.text());
          case FAILED -> message.setFailed(response.text());
          case EXPIRED -> message.setExpired(true);
          case FORGOTTEN -> message.setForgotten(true);
          case KEY_REUSED -> message.setKeyReused(response.text());
        })
        .build();
  }

  EventPage write(Events events) {
    EventPage.Builder page =
        EventPage.newBuilder()
            .setClusterId(clusterId)
            .setSource(write(events.source()))
            .setClusterIdentity(clusterIdentity.getAsLong());
    long number = events.after();
    for (byte[] json : events.values()) {
      page.addEvents(
          EventPage.Event.newBuilder()
              .setId(events.ids().get(page.getEventsCount()))
              .setNumber(++number)
              .setValue(new String(json, StandardCharsets.UTF_8)));
    }
    return page.setPosition(number).build();
  }

  /// Names the outcome of an expired attempt in the logs.
  private static final class TicketExpiredException extends Exception {
    private static final long serialVersionUID = 1L;
  }
}

package dengine.operations.api;

import dengine.api.CompactedException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.service.ReplicatedService;
import dengine.grpc.service.ServiceGateway;
import dengine.operations.http.HttpQuery;
import dengine.operations.http.HttpReply;
import dengine.proto.v1.FetchEvents;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Sends a service's events as server-sent events, whose ids are their numbers. Used by one thread.
final class EventStream implements HttpReply.Rest {
  /// An idle stream gets a comment this often, which also finds out whether its reader has left.
  private static final int KEEPALIVE_MILLIS = 2000;

  private static final String TYPE = "text/event-stream; charset=utf-8";
  private static final String RETRY = "retry: 1000";

  private final ServiceGateway gateway;
  private final RequestPipeline pipeline;
  private final String service;
  private final Runnable onClose;
  private FetchEvents.Builder next = FetchEvents.newBuilder();
  private boolean withIds;
  private boolean ended;

  EventStream(ServiceGateway gateway, RequestPipeline pipeline, String service, Runnable onClose) {
    this.gateway = gateway;
    this.pipeline = pipeline;
    this.service = service;
    this.onClose = onClose;
  }

  /// Finds the position. A problem with it becomes the response's status, so a browser gives up.
  HttpReply open(HttpQuery query) {
    if (!Set.of("after", "ids").containsAll(query.parameters().keySet())) {
      throw new InvalidRequestException("the only parameters are after and ids");
    }
    withIds = query.parameter("ids").equals("true");
    if (!withIds
        && query.parameters().containsKey("ids")
        && !query.parameter("ids").equals("false")) {
      throw new InvalidRequestException("ids: expected true or false");
    }
    String after = query.headers().getOrDefault("last-event-id", query.parameter("after"));
    if (!after.matches("\\d{0,18}")) {
      throw new InvalidRequestException(
          "after, Last-Event-ID: expected the number of an event, or 0");
    }
    ReplicatedService.Events end = fetch(FetchEvents.newBuilder());
    long position = after.isEmpty() ? end.end() : Long.parseLong(after);
    next = ServiceGateway.after(end).setAfter(position);
    if (position > end.end()) {
      throw new CompactedException(
          end.end(),
          ("the feed ends with event %d, so the position %d is from another cluster or a wrong"
                  + " state; subscribe from now on, and then query the current state")
              .formatted(end.end(), position));
    }
    String first = RETRY + "\nid: " + position + "\n\n" + (position < end.end() ? page() : "");
    return new HttpReply(200, TYPE, first, Map.of("x-accel-buffering", "no"), this);
  }

  /// A browser gives up after any status but 200. So while a problem is temporary, as during an
  /// election, its attempt to resume gets an empty stream, and it tries again.
  static HttpReply keepTrying(HttpQuery query, HttpReply reply) {
    boolean isTemporary = reply.status() == 429 || reply.status() == 503 || reply.status() == 504;
    return isTemporary && query.headers().containsKey("last-event-id")
        ? new HttpReply(200, TYPE, RETRY + "\nevent: error\ndata: " + reply.body() + "\n\n")
        : reply;
  }

  private ReplicatedService.Events fetch(FetchEvents.Builder request) {
    return ServiceApi.await(gateway.events(pipeline, request.setService(service).build()));
  }

  private String page() {
    ReplicatedService.Events page = fetch(next.setWaitMs(KEEPALIVE_MILLIS));
    long position = page.after();
    next = ServiceGateway.after(page);
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < page.values().size(); i++) {
      String json = new String(page.values().get(i), StandardCharsets.UTF_8);
      // The JSON has no line breaks.
      text.append("id: ").append(++position).append("\ndata: ");
      text.append(withIds ? withId(position, json, page.ids().get(i)) : json).append("\n\n");
    }
    return text.isEmpty() ? ":\n\n" : text.toString();
  }

  private static String withId(long number, String json, String id) {
    if (id.isEmpty()) {
      throw new InvalidRequestException("ids: only the events of a service with tables have ids");
    }
    return "{\"number\":" + number + ",\"event\":" + json + ",\"id\":\"" + id + "\"}";
  }

  @Override
  public @Nullable String next() {
    try {
      return ended ? null : page();
    } catch (DEngineException failure) {
      ended = true;
      return "event: error\ndata: " + ApiErrors.of(failure).body() + "\n\n";
    }
  }

  @Override
  public void close() {
    onClose.run();
  }
}

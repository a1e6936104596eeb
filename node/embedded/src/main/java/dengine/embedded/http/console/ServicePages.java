package dengine.embedded.http.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dengine.api.InvalidRequestException;
import dengine.api.spi.AsyncCalls;
import dengine.embedded.http.HttpQuery;
import dengine.grpc.request.RequestPipeline;
import dengine.grpc.service.ServiceGateway;
import dengine.proto.v1.EventPage;
import dengine.proto.v1.FetchEvents;
import dengine.proto.v1.IndexReference;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ListTimersRequest;
import dengine.proto.v1.LookUpRowsRequest;
import dengine.proto.v1.ReadRowsRequest;
import dengine.tables.call.ServiceTypes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/// The data of the console's pages for services. Rows, timers and events stay text, because
/// JavaScript would round their numbers.
record ServicePages(ServiceGateway gateway) {
  private static final int PAGE_ITEMS = 25;
  private static final int RECENT_EVENTS = 20;

  // After either of these, a search returns what it has found, with a cursor to continue from.
  private static final Duration MAX_SEARCH_TIME = Duration.ofSeconds(10);
  private static final int MAX_SEARCH_CHARS = 256 << 10;

  JsonObject list(Visitor visitor) {
    return Wire.message(gateway.list(visitor.caller()));
  }

  JsonObject rows(Visitor visitor, HttpQuery query) {
    return query.parameter("index").isEmpty() ? byKey(visitor, query) : byIndex(visitor, query);
  }

  private JsonObject byIndex(Visitor visitor, HttpQuery query) {
    LookUpRowsRequest request =
        LookUpRowsRequest.newBuilder()
            .setService(query.parameter("service"))
            .setTable(query.parameter("table"))
            .setIndex(query.parameter("index"))
            .addAllValues(values(query))
            .setFrom(from(query))
            .setLimit(PAGE_ITEMS)
            .build();
    return Wire.message(AsyncCalls.await(gateway.lookUp(callsOf(visitor), request)));
  }

  /// The parameters `value0`, `value1` and so on, of which the last ones may be empty.
  private static List<String> values(HttpQuery query) {
    long given =
        query.parameters().keySet().stream()
            .filter(name -> name.startsWith("value") && !query.parameter(name).isEmpty())
            .count();
    List<String> values =
        LongStream.range(0, given).mapToObj(i -> query.parameter("value" + i)).toList();
    if (values.contains("")) {
      throw new InvalidRequestException(
          "only the last fields of an index may stay empty; to find an empty text, enter \"\"");
    }
    return values;
  }

  private JsonObject byKey(Visitor visitor, HttpQuery query) {
    ReadRowsRequest.Builder request =
        ReadRowsRequest.newBuilder()
            .setService(query.parameter("service"))
            .setTable(query.parameter("table"))
            .setLimit(PAGE_ITEMS);
    if (query.parameter("from").isEmpty() && !query.parameter("key").isEmpty()) {
      request.setFromKey(query.parameter("key"));
    } else {
      request.setFrom(from(query));
    }
    return Wire.message(AsyncCalls.await(gateway.rows(callsOf(visitor), request.build())));
  }

  JsonObject indexProblems(Visitor visitor, HttpQuery query) {
    IndexReference index =
        IndexReference.newBuilder()
            .setService(query.parameter("service"))
            .setTable(query.parameter("table"))
            .setId(Math.clamp(Wire.number(query, "id", 10), 0, Integer.MAX_VALUE))
            .build();
    return Wire.message(AsyncCalls.await(gateway.indexProblems(callsOf(visitor), index)));
  }

  /// The first page starts at the parameter `id`, or else at the next id in their order.
  JsonObject timers(Visitor visitor, HttpQuery query) {
    ListTimersRequest.Builder request =
        ListTimersRequest.newBuilder()
            .setService(query.parameter("service"))
            .setOnlyFailed(!query.parameter("failed").isEmpty())
            .setLimit(PAGE_ITEMS);
    return search(
        from(query).isEmpty() ? ByteString.copyFromUtf8(query.parameter("id")) : from(query),
        from -> gateway.timers(callsOf(visitor), request.setFrom(from).build()),
        "timers",
        timer -> true);
  }

  /// Either the dead letters, or the events that wait for a retry.
  JsonObject failedEvents(Visitor visitor, HttpQuery query) {
    boolean dead = !query.parameter("dead").isEmpty();
    ListFailedEventsRequest.Builder request =
        ListFailedEventsRequest.newBuilder()
            .setService(query.parameter("service"))
            .setConsumer(query.parameter("consumer"))
            .setOnlyDead(dead)
            .setLimit(PAGE_ITEMS);
    return search(
        from(query),
        from -> gateway.failedEvents(callsOf(visitor), request.setFrom(from).build()),
        "events",
        event -> event.get("dead").getAsBoolean() == dead);
  }

  /// Fills a page of a filtered list. That may take many calls, because each one examines only a
  /// limited number of items.
  ///
  /// @param read takes the start of a page
  /// @param field the list in each response
  private static JsonObject search(
      ByteString first,
      Function<ByteString, CompletableFuture<? extends Message>> read,
      String field,
      Predicate<JsonObject> isWanted) {
    JsonArray found = new JsonArray();
    ByteString from = first;
    long start = System.nanoTime();
    long chars = 0;
    while (true) {
      JsonObject page = Wire.message(AsyncCalls.await(read.apply(from)));
      for (JsonElement item : page.getAsJsonArray(field)) {
        if (isWanted.test(item.getAsJsonObject())) {
          found.add(item);
          chars += item.toString().length();
        }
      }
      if (!page.has("next")
          || found.size() >= PAGE_ITEMS
          || chars > MAX_SEARCH_CHARS
          || System.nanoTime() - start > MAX_SEARCH_TIME.toNanos()) {
        page.add(field, found);
        return page;
      }
      from = ByteString.fromHex(page.get("next").getAsString());
    }
  }

  /// The newest events, from the parameter `first` to `last` at most.
  JsonObject events(Visitor visitor, HttpQuery query) {
    long last = Wire.number(query, "last", 10);
    long first = Math.max(1, Wire.number(query, "first", 10));
    long position = Math.max(first - 1, last - RECENT_EVENTS);
    FetchEvents.Builder request =
        FetchEvents.newBuilder().setService(query.parameter("service")).setWaitMs(1000);
    EventPage.Builder recent = EventPage.newBuilder();
    for (boolean more = position < last; more; ) {
      var page =
          AsyncCalls.await(gateway.events(callsOf(visitor), request.setAfter(position).build()));
      for (byte[] json : page.values()) {
        if (position < last) {
          String value = new String(json, StandardCharsets.UTF_8);
          recent.addEventsBuilder().setNumber(++position).setValue(ServiceTypes.shortened(value));
        }
      }
      more = position < last && !page.values().isEmpty();
    }
    return Wire.message(recent.build());
  }

  private RequestPipeline callsOf(Visitor visitor) {
    return gateway.callsOf(visitor.caller(), visitor.origin());
  }

  private static ByteString from(HttpQuery query) {
    try {
      return ByteString.copyFrom(HexFormat.of().parseHex(query.parameter("from")));
    } catch (IllegalArgumentException malformed) {
      throw new InvalidRequestException("the start of the page is not hexadecimal");
    }
  }
}

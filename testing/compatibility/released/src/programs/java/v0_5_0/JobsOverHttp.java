package v0_5_0;

import dengine.embedded.EmbeddedEngine;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.stream.Stream;
import support.Expect;
import support.Script;
import support.Servers;

/// A caller that uses a service only through HTTP and JSON, and a monitor of its metrics.
public record JobsOverHttp(HttpClient http, String address) {

  private static final String ADD = "commands/Add";

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String address = Servers.freeAddress();
    var settings =
        TableJobs.settings(arguments[0], Servers.freeAddress())
            .set("monitoring.http_address", address)
            .set("monitoring.service_api", "true");
    try (EmbeddedEngine engine = TableJobs.start(settings);
        HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build()) {
      JobsOverHttp caller = new JobsOverHttp(http, address);
      caller.submitCommands();
      caller.causeErrors();
      caller.resumeEvents();
      caller.readDocuments();
    }
  }

  private void submitCommands() throws IOException, InterruptedException {
    Expect.equal(post(200, ADD, "{\"text\": \"resize\"}", "photo-1"), "1");
    Expect.equal(post(200, ADD, "{\"text\": \"resize\"}", "photo-1"), "1");
    Expect.equal(post(200, ADD, "{\"text\": \"crop\"}", "photo-2"), "2");
    Expect.equal(post(200, "commands/Cancel", "{\"id\": 2, \"after\": \"PT1H\"}", "later"), "null");
    Expect.equal(post(200, "queries/Pending", "{}", null), "2");
  }

  private void causeErrors() throws IOException, InterruptedException {
    expectError("key_reused", post(422, ADD, "{\"text\": \"another command\"}", "photo-1"));
    expectError("invalid", post(400, ADD, "{}", null));
    expectError("invalid", post(400, ADD, "{\"text\": \"a\", \"unknown\": 1}", null));
    expectError("not_found", post(404, "commands/Unknown", "{}", null));
    expectError("rejected", post(409, ADD, "{\"text\": \"\"}", null));
    expectError("failed", post(500, ADD, "{\"text\": \"bug\"}", null));
    expectError("events_gone", send(410, request("/services/jobs/events?after=99")));
  }

  private void resumeEvents() throws IOException, InterruptedException {
    HttpRequest request = request("/services/jobs/events").header("Last-Event-ID", "1").build();
    try (Stream<String> lines = http.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      Expect.equal(
          lines.dropWhile(line -> !line.equals("id: 2")).limit(2).toList(),
          List.of("id: 2", "data: {\"Added\":{\"id\":2}}"));
    }
  }

  private void readDocuments() throws IOException, InterruptedException {
    String openApi = send(200, request("/services/jobs/openapi.json"));
    Expect.that(Script.field(openApi, "openapi").startsWith("\"3.0"), "not OpenAPI 3.0");
    Expect.that(openApi.contains("/commands/Add"), "the document lacks a command");
    String metrics = send(200, request("/metrics"));
    for (String name :
        List.of(
            "callers",
            "command_failures_total",
            "command_latency_seconds_count",
            "consumer_lag",
            "feed_last",
            "handlers_stuck",
            "subscribers",
            "timers",
            "timers_failed",
            "timers_fired_total")) {
      Expect.that(metrics.contains("\ndengine_service_" + name + "{"), "no metric " + name);
    }
  }

  private static void expectError(String error, String body) {
    Expect.equal(Script.field(body, "error"), '"' + error + '"');
  }

  /// @param key the idempotency key, or null
  private String post(int status, String path, String json, String key)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        request("/services/jobs/" + path)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    return send(status, key == null ? request : request.header("Idempotency-Key", key));
  }

  private String send(int status, HttpRequest.Builder request)
      throws IOException, InterruptedException {
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    Expect.that(response.statusCode() == status, response + ": " + response.body());
    return response.body().strip();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + address + path))
        .version(HttpClient.Version.HTTP_1_1)
        .timeout(Expect.TIMEOUT);
  }
}

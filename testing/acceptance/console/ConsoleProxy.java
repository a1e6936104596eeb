import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/// A reverse proxy in front of one node's console, which can delay or fail requests, lose
/// responses, and sign requests with a token as a single sign-on does. Thread-safe.
final class ConsoleProxy implements AutoCloseable {

  /// Runs before a request is forwarded, and returns false to fail it.
  interface Fault {
    boolean passes(String path) throws InterruptedException;
  }

  private static final List<String> HEADERS =
      List.of(
          "Authorization",
          "Cache-Control",
          "Content-Security-Policy",
          "Content-Type",
          "Sec-Fetch-Site",
          "WWW-Authenticate",
          "X-Dengine-Console");

  volatile Fault fault = _ -> true;

  /// Whether a write is forwarded, but gets the status 504 instead of its response.
  volatile boolean losesResponses;

  /// For requests that have no credentials.
  volatile Optional<String> token = Optional.empty();

  /// The number of responses with the status 401.
  final AtomicInteger rejections = new AtomicInteger();

  private final HttpClient http;
  private final HttpServer server;
  private final String node;

  ConsoleProxy(String address) throws IOException {
    this("http://" + address, HttpClient.newBuilder());
  }

  /// @param node the URL of the node's HTTP port, without a path
  ConsoleProxy(String node, HttpClient.Builder client) throws IOException {
    this.node = node;
    http = client.version(HttpClient.Version.HTTP_1_1).build();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  /// The URL with the password of one of the [SampleCluster]'s users.
  String url(String user) {
    return url().replace("//", "//" + user + ":" + SampleCluster.PASSWORD + "@");
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (fault.passes(exchange.getRequestURI().getPath())) {
        forward(exchange);
      } else {
        exchange.sendResponseHeaders(503, -1);
      }
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  private void forward(HttpExchange exchange) throws IOException, InterruptedException {
    var body = HttpRequest.BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes());
    var request =
        HttpRequest.newBuilder(URI.create(node + exchange.getRequestURI()))
            .method(exchange.getRequestMethod(), body);
    token.ifPresent(it -> request.setHeader("Authorization", "Bearer " + it));
    for (String name : HEADERS) {
      Optional.ofNullable(exchange.getRequestHeaders().getFirst(name))
          .ifPresent(value -> request.setHeader(name, value));
    }
    var response = http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    if (losesResponses && exchange.getRequestMethod().equals("POST")) {
      exchange.sendResponseHeaders(504, -1);
      return;
    }
    for (String name : HEADERS) {
      response
          .headers()
          .firstValue(name)
          .ifPresent(it -> exchange.getResponseHeaders().set(name, it));
    }
    if (response.statusCode() == 401) {
      rejections.incrementAndGet();
    }
    exchange.sendResponseHeaders(response.statusCode(), response.body().length);
    exchange.getResponseBody().write(response.body());
  }

  @Override
  public void close() {
    server.stop(0);
    http.shutdownNow();
  }
}

package dengine.examples.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dengine.api.Bytes;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.ReadPolicy;
import dengine.api.RejectedException;
import dengine.embedded.EmbeddedEngine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// One node of an HTTP service with its data in an embedded engine.
///
/// | request | response |
/// |---|---|
/// | `GET /primary` | 200 on the leader, otherwise 503; the health check for writes |
/// | `GET /replica` | 200 on a follower, otherwise 503; the health check for reads |
/// | `GET /kv/KEY` | the local value, which may be stale, or 404 |
/// | `PUT /kv/KEY` | 204 once a majority has it on disk; for followers, see [Follower] |
final class HttpNode implements AutoCloseable {

  /// How a follower responds to a write.
  enum Follower {
    /// 503 with the leader's ID. The load balancer or the caller tries another node.
    REJECTS,
    /// 307 with the leader's address, which the caller follows.
    REDIRECTS
  }

  private static final String KEYS = "/kv/";
  private static final int MAX_BODY = 64 << 10;

  private final EmbeddedEngine engine;
  private final Follower follower;
  private final Map<Integer, URI> nodes;
  private final ExecutorService workers = Executors.newVirtualThreadPerTaskExecutor();
  private final HttpServer server;

  /// @param nodes the HTTP address of each node in the cluster
  HttpNode(EmbeddedEngine engine, Follower follower, Map<Integer, URI> nodes) throws IOException {
    this.engine = engine;
    this.follower = follower;
    this.nodes = nodes;
    URI own = Objects.requireNonNull(nodes.get(engine.nodeId()), "the node's own address");
    this.server =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getByName(own.getHost()), own.getPort()), 0);
    server.setExecutor(workers);
    server.createContext("/primary", it -> health(it, engine.lifecycle().state().isLeader()));
    server.createContext("/replica", it -> health(it, isReplica(engine.lifecycle())));
    server.createContext(KEYS, this::onKey);
    server.start();
  }

  private static boolean isReplica(Lifecycle node) {
    NodeState state = node.state();
    return state.isServing() && !state.isLeader() && node.notReadyReason().isEmpty();
  }

  private static void health(HttpExchange call, boolean well) throws IOException {
    respond(call, well ? 200 : 503, well ? "yes\n" : "no\n");
  }

  private void onKey(HttpExchange call) throws IOException {
    Bytes key = Bytes.of(call.getRequestURI().getPath().substring(KEYS.length()));
    try {
      switch (call.getRequestMethod()) {
        case "GET" -> read(call, key);
        case "PUT" -> write(call, key);
        default -> respond(call, 405, "GET and PUT are understood\n");
      }
    } catch (NotLeaderException elsewhere) {
      notHere(call, engine.leader());
    } catch (InvalidRequestException wrong) {
      respond(call, 400, wrong.getMessage() + "\n");
    } catch (OutcomeUnknownException unknown) {
      respond(call, 504, "it may have been written: " + unknown.getMessage() + "\n");
    } catch (RejectedException rejected) {
      respond(call, 503, "not written: " + rejected.getMessage() + "\n");
    } catch (DEngineException failed) {
      respond(call, 500, failed.getMessage() + "\n");
    }
  }

  private void read(HttpExchange call, Bytes key) throws IOException {
    Optional<KeyValue> found = engine.client().get(key, ReadPolicy.EVENTUAL);
    respond(call, found.isPresent() ? 200 : 404, found.map(KeyValue::text).orElse("no such key\n"));
  }

  private void write(HttpExchange call, Bytes key) throws IOException {
    // Check first, to avoid reading the body of a write that would be rejected.
    if (!engine.isLeader()) {
      notHere(call, engine.leader());
      return;
    }
    byte[] body = call.getRequestBody().readNBytes(MAX_BODY + 1);
    if (body.length > MAX_BODY) {
      respond(call, 413, "a value has at most " + MAX_BODY + " bytes\n");
      return;
    }
    long revision = engine.client().put(key, Bytes.wrap(body));
    call.getResponseHeaders().set("Revision", Long.toString(revision));
    respond(call, 204, "");
  }

  private void notHere(HttpExchange call, Optional<Leader> leader) throws IOException {
    leader.ifPresent(it -> call.getResponseHeaders().set("Leader", Integer.toString(it.id())));
    URI there = leader.map(it -> nodes.get(it.id())).orElse(null);
    if (follower == Follower.REDIRECTS && there != null) {
      call.getResponseHeaders()
          .set("Location", there.resolve(call.getRequestURI().getRawPath()).toString());
      respond(call, 307, "");
    } else {
      respond(call, 503, "this node does not lead\n");
    }
  }

  private static void respond(HttpExchange call, int status, String text) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    call.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    try (call) {
      call.getResponseBody().write(body);
    }
  }

  /// Stops the HTTP server. The engine stays open.
  @Override
  public void close() {
    server.stop(0);
    workers.close();
  }
}

package dengine.embedded.http.console;

import com.google.gson.JsonObject;
import dengine.api.Admin;
import dengine.api.CompactedException;
import dengine.api.InvalidRequestException;
import dengine.api.NotFoundException;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.RejectedException;
import dengine.embedded.http.HttpEndpoints;
import dengine.embedded.http.HttpPost;
import dengine.embedded.http.HttpQuery;
import dengine.embedded.http.HttpReply;
import dengine.engine.Node;
import dengine.grpc.admin.MemberStatuses;
import dengine.grpc.auth.AuditLog;
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.call.ServiceActivity;
import dengine.grpc.service.ServiceGateway;
import dengine.kv.KeyValueStore;
import dengine.tls.NodeTls;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/// The routes of the web console, which is at `/` on the node's HTTP port.
public final class ClusterPage {

  private static final List<String> MODULES =
      List.of(
          "access",
          "api",
          "backlog",
          "bytes",
          "charts",
          "cluster",
          "dialog",
          "dom",
          "editor",
          "format",
          "key",
          "leases",
          "live",
          "locks",
          "overview",
          "page",
          "routes",
          "rows",
          "services",
          "tree",
          "value");

  private final Node node;
  private final Optional<StoreAccess> keys;
  private final boolean hasDataPages;
  private final boolean showsKeys;
  private final Supplier<ServiceActivity> activity;
  private final PageAccess visitors;
  private final MemberTable members;

  /// @param keys empty for a replica, whose console shows only the cluster
  /// @param statuses asks the other members; the caller closes it
  /// @param activity the requests that this node has served
  /// @param consoleKeys the setting `monitoring.console_keys`; false shows only the cluster
  public ClusterPage(
      Node node,
      Admin admin,
      Optional<StoreAccess> keys,
      HttpCallers callers,
      MemberStatuses statuses,
      Supplier<ServiceActivity> activity,
      NodeTls tls,
      Optional<Boolean> consoleKeys) {
    this.node = node;
    this.keys = keys;
    this.hasDataPages = consoleKeys.orElse(true);
    this.showsKeys = hasDataPages && keys.isPresent();
    this.activity = activity;
    this.visitors = new PageAccess(keys, callers, tls, consoleKeys);
    this.members = new MemberTable(node, admin, statuses);
  }

  /// Registers the routes.
  ///
  /// @param tools empty if the settings do not allow looking into services
  public void register(HttpEndpoints http, Optional<ServiceGateway> tools) {
    Optional<ServiceGateway> services = tools.filter(unused -> hasDataPages);
    HttpReply page = file("page.html", "text/html; charset=utf-8");
    http.serve("/", query -> visitors.admit(query, unused -> page));
    serve(http, "page.css", "text/css; charset=utf-8");
    serve(http, "icon.svg", "image/svg+xml");
    MODULES.forEach(name -> serve(http, name + ".js", "text/javascript; charset=utf-8"));
    http.serve(
        "/ui/members", query -> json(query, visitor -> status(visitor, services.isPresent())));
    services.map(ServicePages::new).ifPresent(pages -> registerServices(http, pages));
    if (showsKeys) {
      registerKeys(http, keys.orElseThrow().store());
    }
  }

  private void registerKeys(HttpEndpoints http, KeyValueStore store) {
    get(http, "/ui/tree", new KeyTree(store)::json);
    get(http, "/ui/key", new KeyDetails(store)::json);
    http.limitDownloads("/ui/key");
    get(http, "/ui/history", new KeyDetails(store)::history);
    get(http, "/ui/leases", LeaseList::page);
    get(http, "/ui/lease", LeaseList::one);
    get(http, "/ui/locks", (visitor, unused) -> LockList.json(visitor));
    get(http, "/ui/access", (visitor, unused) -> AccessList.json(visitor));
    post(http, "/ui/put", KeyEdits::put);
    post(http, "/ui/delete", KeyEdits::delete);
  }

  private void registerServices(HttpEndpoints http, ServicePages pages) {
    get(http, "/ui/services", (visitor, unused) -> pages.list(visitor));
    get(http, "/ui/rows", pages::rows);
    get(http, "/ui/index-problems", pages::indexProblems);
    get(http, "/ui/timers", pages::timers);
    get(http, "/ui/events", pages::events);
    get(http, "/ui/failed-events", pages::failedEvents);
    List.of("/ui/rows", "/ui/timers", "/ui/events", "/ui/failed-events")
        .forEach(http::limitDownloads);
  }

  private JsonObject status(Visitor visitor, boolean showsServices) {
    JsonObject json = members.json(visitor);
    AccessList.addPermissions(json, visitor);
    json.addProperty("hasStore", keys.isPresent());
    json.addProperty("showsKeys", showsKeys);
    json.addProperty("showsServices", showsServices);
    json.addProperty("maxValueBytes", HttpPost.MAX_BODY_BYTES);
    if (visitor.rules().mayMonitor(visitor.caller())) {
      ServiceActivity served = activity.get();
      json.add("writeTime", timer(served.writes(), served.writeNanos()));
      var disk = node.storageActivity();
      json.add("syncTime", timer(disk.forces(), disk.forceNanos()));
    }
    return json;
  }

  private static JsonObject timer(long count, long totalNanos) {
    JsonObject json = new JsonObject();
    json.addProperty("count", count);
    json.addProperty("millis", totalNanos / 1e6);
    return json;
  }

  private void get(
      HttpEndpoints http, String path, BiFunction<Visitor, HttpQuery, JsonObject> read) {
    http.serve(path, query -> json(query, visitor -> read.apply(requireData(visitor), query)));
  }

  private void post(
      HttpEndpoints http, String path, BiFunction<Visitor, HttpPost, JsonObject> write) {
    http.servePost(path, post -> json(post.query(), visitor -> write.apply(visitor, post)));
  }

  private Visitor requireData(Visitor visitor) {
    if (!visitor.seesData()) {
      AuditLog.rejected(visitor.name(), visitor.origin(), "http-keys");
      throw new PermissionDeniedException(visitors.whyDataIsHidden(visitor.rules()));
    }
    return visitor;
  }

  private HttpReply json(HttpQuery query, Function<Visitor, JsonObject> source) {
    try {
      return visitors.admit(
          query,
          visitor -> new HttpReply(200, "application/json", source.apply(visitor).toString()));
    } catch (OutcomeUnknownException unknown) {
      return HttpReply.no("the request may or may not have been applied: " + unknown.getMessage());
    } catch (RejectedException | KeyEdits.ConflictException | NumberFormatException rejected) {
      return HttpReply.text(statusCode(rejected), rejected.getMessage() + "\n");
    }
  }

  private static int statusCode(RuntimeException rejected) {
    return switch (rejected) {
      case PermissionDeniedException unused -> 403;
      case NotFoundException unused -> 404;
      case InvalidRequestException unused -> 400;
      case NumberFormatException unused -> 400;
      case KeyEdits.ConflictException unused -> 409;
      case CompactedException unused -> 410;
      default -> 503;
    };
  }

  private static void serve(HttpEndpoints http, String name, String type) {
    HttpReply file = file(name, type);
    http.serve("/ui/" + name, unused -> file);
  }

  private static HttpReply file(String name, String type) {
    try (InputStream in = Objects.requireNonNull(ClusterPage.class.getResourceAsStream(name))) {
      return new HttpReply(200, type, new String(in.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

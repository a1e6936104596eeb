package dengine.server.page;

import com.google.gson.JsonObject;
import dengine.api.InvalidRequestException;
import dengine.api.PermissionDeniedException;
import dengine.embedded.EmbeddedEngine;
import dengine.grpc.admin.MemberStatuses;
import dengine.grpc.auth.AuditLog;
import dengine.grpc.auth.HttpCallers;
import dengine.server.http.HttpAnswer;
import dengine.server.http.HttpEndpoints;
import dengine.server.http.HttpQuery;
import dengine.server.page.Visitors.Visitor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;

/// Shows the cluster in a browser, at `/` of the node's HTTP port. Nothing can be changed there.
public final class ClusterPage {

  private static final String JSON = "application/json";

  private final Visitors visitors;
  private final MemberTable members;

  /// @param statuses asks the other members; the caller closes it
  /// @param certificatesDecide whether clients need a certificate, which browsers are not asked for
  public ClusterPage(
      EmbeddedEngine engine,
      HttpCallers callers,
      MemberStatuses statuses,
      boolean certificatesDecide) {
    this.visitors = new Visitors(engine, callers, certificatesDecide);
    this.members = new MemberTable(engine, statuses);
  }

  /// Answers from now on.
  public void answer(HttpEndpoints http) {
    HttpAnswer page = file("page.html", "text/html; charset=utf-8");
    http.answer("/", query -> visitors.admit(query, _ -> page));
    HttpAnswer style = file("page.css", "text/css; charset=utf-8");
    http.answer("/ui/page.css", _ -> style);
    HttpAnswer script = file("page.js", "text/javascript; charset=utf-8");
    http.answer("/ui/page.js", _ -> script);
    HttpAnswer icon = file("icon.svg", "image/svg+xml");
    http.answer("/ui/icon.svg", _ -> icon);
    http.answer("/ui/members", query -> json(query, members::json));
    http.answer("/ui/keys", query -> json(query, visitor -> keys(visitor, query)));
  }

  private static JsonObject keys(Visitor visitor, HttpQuery query) {
    if (!visitor.seesKeys()) {
      AuditLog.refused(visitor.name(), query.client().getHostAddress(), "http-keys");
      throw new PermissionDeniedException(
          "keys are not shown if clients need certificates; without users, they are shown only on"
              + " the node's own machine, at localhost");
    }
    return KeyList.json(visitor.pipeline(), query);
  }

  private HttpAnswer json(HttpQuery query, Function<Visitor, JsonObject> source) {
    return visitors.admit(
        query,
        visitor -> {
          try {
            return new HttpAnswer(200, JSON, source.apply(visitor).toString());
          } catch (PermissionDeniedException refused) {
            return HttpAnswer.text(403, refused.getMessage() + "\n");
          } catch (InvalidRequestException | NumberFormatException wrong) {
            return HttpAnswer.text(400, wrong.getMessage() + "\n");
          }
        });
  }

  private static HttpAnswer file(String name, String type) {
    try (InputStream in = Objects.requireNonNull(ClusterPage.class.getResourceAsStream(name))) {
      return new HttpAnswer(200, type, new String(in.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dengine.embedded.http.console;

import dengine.api.PermissionDeniedException;
import dengine.api.RateLimitedException;
import dengine.embedded.http.HttpQuery;
import dengine.embedded.http.HttpReply;
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.request.RequestPipeline;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerAware;
import dengine.server.config.exposure.Exposure;
import dengine.tls.NodeTls;
import java.util.Optional;
import java.util.function.Function;

/// Controls access to the web console. With authentication, the browser asks for a name and
/// password, and the console shows what that user may read. Without it, anyone can see the members,
/// as in the metrics, but no data, because a local proxy makes every visitor look local. If client
/// certificates are required, no browser sees data: a password must not replace a certificate.
///
/// @param showsKeys the setting `monitoring.console_keys`; if it is true, local browsers see data
///     without authentication
record PageAccess(
    Optional<StoreAccess> keys, HttpCallers callers, NodeTls tls, Optional<Boolean> showsKeys) {

  /// Marks the requests of the console's script.
  static final String SCRIPT_HEADER = "x-dengine-console";

  /// Serves the page to users who may see it, and asks others to authenticate.
  HttpReply admit(HttpQuery query, Function<Visitor, HttpReply> page) {
    if (keys.filter(store -> !store.users().hasCaughtUp()).isPresent()) {
      // A browser that has asked for the page itself would otherwise show this forever.
      return HttpReply.no(CallerAware.STARTING).withHeader("refresh", "2");
    }
    String origin = query.client().getHostAddress();
    AccessRules rules = callers.rules();
    boolean hidesKeys = tls.clientCertificates() || !showsKeys.orElse(rules.isEnabled());
    if (!rules.isEnabled()) {
      boolean seesData = !hidesKeys && query.isLocal();
      return page.apply(
          new Visitor(Caller.NOBODY, rules, origin, pipeline(Caller.NOBODY, origin), seesData));
    }
    Optional<String> exposed = Exposure.passwordRejection(tls, query.client());
    if (exposed.isPresent()) {
      return HttpReply.text(403, exposed.get() + "\n"); // a 401 would make the browser ask for one
    }
    Caller caller;
    try {
      caller = callers.caller(query.authorization(), origin, rules);
    } catch (PermissionDeniedException wrong) {
      return challenge(query, String.valueOf(wrong.getMessage()));
    } catch (RateLimitedException tooMany) {
      return HttpReply.text(429, tooMany.getMessage() + "\n");
    }
    if (!rules.knows(caller)) {
      return challenge(query, "authenticate as a user of the cluster");
    }
    return page.apply(new Visitor(caller, rules, origin, pipeline(caller, origin), !hidesKeys));
  }

  /// The console's script gets a challenge that does not make the browser ask for a password. Each
  /// poll would otherwise open that prompt, and close it again at its timeout.
  private static HttpReply challenge(HttpQuery query, String reason) {
    HttpReply reply = HttpReply.text(401, reason + "\n");
    return query.headers().containsKey(SCRIPT_HEADER)
        ? reply.withHeader("www-authenticate", "Bearer realm=\"d-engine\"")
        : reply;
  }

  /// Why a visitor sees no data, and how to change that.
  String whyDataIsHidden(AccessRules rules) {
    String enable =
        "run `dengine auth enable`, or set monitoring.console_keys = true to show them on the"
            + " node's own machine";
    if (tls.clientCertificates()) {
      return "services and keys are hidden, because the console cannot check client certificates."
          + " To show them, remove the setting security.tls.client_certificates, and restart this"
          + " node. "
          + (rules.isEnabled()
              ? "Its clients can then use a password instead of a certificate"
              : "Its clients still need a certificate while authentication is off"
                  + (showsKeys.orElse(false) ? "" : ". Then " + enable));
    }
    return showsKeys.orElse(false)
        ? "without authentication, services and keys are shown only on the node's own machine, at"
            + " localhost"
        : "services and keys are hidden while authentication is off; " + enable;
  }

  /// Not counted, so that looking at a node does not change its request rate.
  private Optional<RequestPipeline> pipeline(Caller caller, String origin) {
    return keys.map(
        store -> RequestPipeline.uncounted(store.requests(), caller, origin, store.deadline()));
  }
}

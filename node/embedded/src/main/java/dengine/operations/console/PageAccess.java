package dengine.operations.console;

import dengine.api.PermissionDeniedException;
import dengine.api.RateLimitedException;
import dengine.grpc.auth.HttpCallers;
import dengine.grpc.request.RequestPipeline;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.operations.http.HttpQuery;
import dengine.operations.http.HttpReply;
import java.util.Optional;
import java.util.function.Function;

/// Controls access to the web console. With authentication, the browser asks for a name and
/// password, and the console shows what that user may read. Without it, anyone can see the members,
/// as in the metrics, but only local browsers can see keys. If client certificates are required, no
/// browser sees keys, because a password must not substitute for a certificate.
///
/// @param hidesKeys whether no visitor sees keys: the settings turn those pages off, or clients
///     need a certificate, which browsers are not asked for
record PageAccess(Optional<StoreAccess> keys, HttpCallers callers, boolean hidesKeys) {

  /// Serves the page to users who may see it, and asks others to authenticate.
  HttpReply admit(HttpQuery query, Function<Visitor, HttpReply> page) {
    if (keys.filter(store -> !store.users().hasCaughtUp()).isPresent()) {
      return HttpReply.no("the node is starting and has not caught up with its cluster yet");
    }
    String origin = query.client().getHostAddress();
    AccessRules rules = callers.rules();
    if (!rules.isEnabled()) {
      boolean seesData = !hidesKeys && query.isLocal();
      return page.apply(
          new Visitor(Caller.NOBODY, rules, origin, pipeline(Caller.NOBODY, origin), seesData));
    }
    Caller caller;
    try {
      caller = callers.caller(query.authorization(), origin, rules);
    } catch (PermissionDeniedException wrong) {
      return HttpReply.text(401, wrong.getMessage() + "\n");
    } catch (RateLimitedException tooMany) {
      return HttpReply.text(429, tooMany.getMessage() + "\n");
    }
    if (!rules.knows(caller)) {
      return HttpReply.text(401, "authenticate as a user of the cluster\n");
    }
    return page.apply(new Visitor(caller, rules, origin, pipeline(caller, origin), !hidesKeys));
  }

  /// Not counted, so that looking at a node does not change its request rate.
  private Optional<RequestPipeline> pipeline(Caller caller, String origin) {
    return keys.map(
        store -> RequestPipeline.uncounted(store.requests(), caller, origin, store.deadline()));
  }
}

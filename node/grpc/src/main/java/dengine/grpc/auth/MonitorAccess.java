package dengine.grpc.auth;

import dengine.api.DEngineException;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import java.util.Optional;

/// Decides who may see metrics over HTTP.
public final class MonitorAccess {

  private final HttpCallers callers;

  public MonitorAccess(HttpCallers callers) {
    this.callers = callers;
  }

  /// Why somebody may not see metrics; empty if he may. May take a tenth of a second.
  ///
  /// @param authorization the header of that name
  /// @param origin where the request comes from
  public Optional<String> refusal(Optional<String> authorization, String origin) {
    AccessRules now = callers.rules();
    if (!now.isEnabled()) {
      return Optional.empty();
    }
    if (authorization.isEmpty()) {
      return Optional.of("sign in first, as a user with the role monitor");
    }
    try {
      Caller caller = callers.caller(authorization, origin, now);
      return now.mayMonitor(caller)
          ? Optional.empty()
          : Optional.of(String.valueOf(now.refusal(caller, "see metrics").getMessage()));
    } catch (DEngineException refused) {
      return Optional.of(String.valueOf(refused.getMessage()));
    }
  }
}

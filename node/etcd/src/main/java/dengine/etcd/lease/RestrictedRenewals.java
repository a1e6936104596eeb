package dengine.etcd.lease;

import dengine.kv.request.Request;
import dengine.kv.request.RequestContext;
import dengine.kv.request.RequestService;
import java.util.concurrent.CompletableFuture;

/// Executes the requests of etcd's protocol, in which a keepalive requires write permission.
public record RestrictedRenewals(RequestService engine) implements RequestService {

  @Override
  public <T> CompletableFuture<T> submit(Request<T> request, RequestContext context) {
    return engine.submit(
        request, request instanceof Request.Lease ? context.withRestrictedRenewals() : context);
  }
}

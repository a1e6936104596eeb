package dengine.etcd.auth;

import dengine.api.PermissionDeniedException;
import dengine.engine.Node;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.EtcdErrors;
import dengine.grpc.auth.PasswordAuthenticator;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.WireError;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Token;
import dengine.proto.etcd.AuthenticateRequest;
import dengine.proto.etcd.AuthenticateResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Serves `Authenticate`. A waiting login takes no thread, because all clients of a node that stops
/// log in elsewhere at once.
///
/// The Go client logs in before it resumes its watches. It gives them up if that fails with any of
/// etcd's messages, even "request timed out". So every temporary failure is `UNAVAILABLE` with a
/// message of our own.
record Logins(EtcdContext context, Supplier<AccessRules> rules, PasswordAuthenticator passwords) {

  /// How long a login waits for a leader, as in etcd.
  private static final Duration TIMEOUT = Duration.ofSeconds(7);

  /// No valid name and password are this long, and a waiting login keeps its request in memory.
  private static final int MAX_REQUEST_BYTES = 8 << 10;

  void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> caller) {
    if (request.getSerializedSize() > MAX_REQUEST_BYTES) {
      caller.onError(wrongPassword());
      return;
    }
    String origin = RemoteAddressInterceptor.host(RemoteAddressInterceptor.ofThisCall());
    context
        .responder()
        .respond(
            caller,
            () -> token(request, origin),
            token ->
                AuthenticateResponse.newBuilder()
                    .setHeader(context.header())
                    .setToken(token)
                    .build(),
            failure -> caller.onError(error(WireError.unwrap(failure))));
  }

  private CompletableFuture<String> token(AuthenticateRequest request, String origin) {
    Node node = context.node();
    // A linearizable read: the password may just have been changed at another node.
    return node.read(true, rules, node::execute, TIMEOUT)
        .thenCompose(current -> token(request, origin, current));
  }

  private CompletableFuture<String> token(
      AuthenticateRequest request, String origin, AccessRules current) {
    if (!current.isEnabled()) {
      throw EtcdErrors.precondition("authentication is not enabled");
    }
    return passwords
        .authenticate(request.getName(), request.getPassword().toCharArray(), origin, current)
        .thenCompose(
            who ->
                rules.get().knows(who)
                    ? CompletableFuture.completedFuture(Token.issue(who, current, Instant.now()))
                    : token(request, origin)); // the account changed while the login was queued
  }

  private static StatusRuntimeException error(Throwable failure) {
    return switch (failure) {
      case StatusRuntimeException known -> known;
      case PermissionDeniedException unused -> wrongPassword();
      default ->
          EtcdErrors.error(Status.UNAVAILABLE, "cannot authenticate now: " + failure.getMessage());
    };
  }

  private static StatusRuntimeException wrongPassword() {
    return EtcdErrors.invalid("authentication failed, invalid user ID or password");
  }
}

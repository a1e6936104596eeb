package dengine.grpc.auth;

import dengine.api.DEngineException;
import dengine.api.NotLeaderException;
import dengine.api.log.SafeLogger;
import dengine.grpc.call.Calls;
import dengine.grpc.call.ParseErrorInterceptor;
import dengine.grpc.call.PartLimitMarshaller;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.RequestHeaders;
import dengine.grpc.call.WireError;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerAware;
import dengine.kv.access.Token;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.tls.TlsProblem;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// Authenticates the caller by token, or else by client certificate, and rejects calls that the
/// caller may not make. While authentication is disabled, it admits TLS clients by their
/// certificates, and prevents non-peers from joining.
/// A state machine without users has no administrators, so only peers may administer its cluster.
/// Its callers go by the common name of their certificates.
public final class CallerInterceptor implements ServerInterceptor {

  private static final Context.Key<Caller> CALLER = Context.key("dengine-caller");
  private static final Context.Key<Boolean> NEEDS_USERS =
      Context.keyWithDefault("dengine-needs-users", false);
  private static final System.Logger LOG = SafeLogger.of(CallerInterceptor.class.getName());
  private static final Status STARTING = Status.UNAVAILABLE.withDescription(CallerAware.STARTING);

  /// The description of the status for a TLS client that the node does not know.
  public static final String NEEDS_CERTIFICATE =
      "authentication is off, so the node admits only TLS clients with a certificate from its CA;"
          + " present one (with the command, --cert and --key), or on the node "
          + TlsProblem.ALLOW_ANONYMOUS;

  private final @Nullable CallerAware engine;
  private final ConnectionTrust trust;
  private final AtomicBoolean hasWarned = new AtomicBoolean();
  private final RecentReads mirrors = new RecentReads();

  /// @param engine null for a state machine without users
  public CallerInterceptor(@Nullable CallerAware engine, ConnectionTrust trust) {
    this.engine = engine;
    this.trust = trust;
  }

  /// Adds to a service the checks of its callers and of their requests.
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    ServerServiceDefinition rechecked = ServerInterceptors.intercept(service, new StreamCheck());
    return ServerInterceptors.intercept(
        ParseErrorInterceptor.around(PartLimitMarshaller.around(rechecked)), this);
  }

  /// Why the caller of this call may not disable authentication; empty if nothing prevents it.
  public static Optional<String> lockoutByDisabling() {
    return NEEDS_USERS.get()
        ? Optional.of(
            "disabling authentication would lock you out, because the nodes then admit only"
                + " clients with a certificate; repeat the call with one (--cert and --key), or"
                + " first "
                + TlsProblem.ALLOW_ANONYMOUS
                + " on every node")
        : Optional.empty();
  }

  private AccessRules rules() {
    return engine == null ? AccessRules.NONE : engine.rules();
  }

  /// Passes [#ofThisCall] on to work that runs in another context.
  public static Context withThisCaller(Context other) {
    return other.withValue(CALLER, ofThisCall());
  }

  /// The caller of the call that is being handled; nobody while authentication is disabled.
  public static Caller ofThisCall() {
    Caller caller = CALLER.get();
    return caller == null ? Caller.NOBODY : caller;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (engine != null && !engine.hasCaughtUp() && !isForFindingTheCluster(call)) {
      // Clients of the original ask the next node only after the status of a missing leader.
      return isOfTheOriginal(call.getMethodDescriptor())
          ? end(call, new NotLeaderException(0, ""))
          : Calls.reject(call, STARTING);
    }
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (!trust.isAdmitted(session)) {
      return deny(call, "the certificate was issued by the peer CA, not by the client CA");
    }
    if (!rules().isEnabled() && !trust.isAdmittedWithoutUsers(session)) {
      return rejectAnonymous(call);
    }
    if (AuditLog.isOn()) {
      AuditedCall<Q, R> audited =
          new AuditedCall<>(call, caller(headers, session, rules()), mirrors);
      return Contexts.interceptCall(
          audited.context(), audited, headers, (one, its) -> intercept(one, its, next));
    }
    return intercept(call, headers, next);
  }

  private <Q> ServerCall.Listener<Q> rejectAnonymous(ServerCall<Q, ?> call) {
    if (engine != null && !engine.hasCaughtUp()) {
      return Calls.reject(call, STARTING); // it may yet learn that authentication is on
    }
    if (!hasWarned.getAndSet(true)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "event=client-rejected from={0} detail=\"{1}\"",
          origin(call),
          NEEDS_CERTIFICATE);
    }
    return deny(call, NEEDS_CERTIFICATE);
  }

  private static <Q> ServerCall.Listener<Q> deny(ServerCall<Q, ?> call, String why) {
    AuditLog.rejected("", origin(call), call.getMethodDescriptor().getFullMethodName());
    return Calls.reject(call, Status.PERMISSION_DENIED.withDescription(why));
  }

  private static String origin(ServerCall<?, ?> call) {
    return RemoteAddressInterceptor.host(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  private static boolean isOfTheOriginal(MethodDescriptor<?, ?> method) {
    return method.getType() == MethodDescriptor.MethodType.UNARY
        && RaftClientServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  /// Nodes and operators ask for these before there is a leader, and learn no data by them.
  private static boolean isForFindingTheCluster(ServerCall<?, ?> call) {
    return MethodPermission.of(call.getMethodDescriptor().getFullMethodName())
        .filter(permission -> permission.peers() && !permission.isForAdministrators())
        .isPresent();
  }

  private <Q, R> ServerCall.Listener<Q> intercept(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    AccessRules now = rules();
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    String method = call.getMethodDescriptor().getFullMethodName();
    Optional<MethodPermission> permission = MethodPermission.of(method);
    if (permission.filter(MethodPermission::isForAdministrators).isPresent()) {
      if (engine == null && !trust.isPeer(session)) {
        return Calls.reject(
            call,
            Status.PERMISSION_DENIED.withDescription(
                "the cluster has no users, so this call requires a node's certificate"));
      }
      if (engine != null && engine.isNewLeader()) {
        return Calls.reject(
            call, Status.UNAVAILABLE.withDescription("the node has just been elected; try again"));
      }
      // A node that joins gets all data, so with TLS that takes a node's certificate in any case.
      if (!now.isEnabled() && permission.get().peers() && !trust.isPeer(session)) {
        return Calls.reject(
            call,
            Status.PERMISSION_DENIED.withDescription("only cluster nodes may call this method"));
      }
    }
    if (engine == null) {
      return startAs(caller(headers, session, now), call, headers, next);
    }
    if (!now.isEnabled()) {
      // Authentication may have been disabled since the first check.
      return trust.isAdmittedWithoutUsers(session)
          ? next.startCall(call, headers)
          : rejectAnonymous(call);
    }
    Caller caller = caller(headers, session, now);
    boolean permitted =
        permission
            .filter(one -> one.permits(now, caller) || (one.peers() && trust.isPeer(session)))
            .isPresent();
    if (!permitted) {
      String purpose = permission.map(one -> one.purpose(now)).orElse("call " + method);
      return end(call, now.denial(caller, purpose));
    }
    return startAs(caller, call, headers, next);
  }

  private <Q, R> ServerCall.Listener<Q> startAs(
      Caller caller, ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Context context = Context.current().withValue(CALLER, caller);
    if (!trust.isAdmittedWithoutUsers(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))) {
      context = context.withValue(NEEDS_USERS, true);
    }
    return Contexts.interceptCall(context, call, headers, next);
  }

  /// Ends a stream of requests that has outlived the authentication which admitted it. Its caller
  /// would otherwise gain full access. [ParseErrorInterceptor] closes the call.
  private final class StreamCheck implements ServerInterceptor {

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      ServerCall.Listener<Q> service = next.startCall(call, headers);
      if (!NEEDS_USERS.get()) {
        return service;
      }
      return new SimpleForwardingServerCallListener<>(service) {
        @Override
        public void onMessage(Q message) {
          if (!rules().isEnabled()) {
            throw Status.UNAVAILABLE.withDescription(NEEDS_CERTIFICATE).asRuntimeException();
          }
          super.onMessage(message);
        }
      };
    }
  }

  private static <Q> ServerCall.Listener<Q> end(ServerCall<Q, ?> call, DEngineException why) {
    StatusRuntimeException rejection = WireError.of(why).asDetailedStatus();
    Metadata trailers = rejection.getTrailers();
    call.close(rejection.getStatus(), trailers == null ? new Metadata() : trailers);
    return new ServerCall.Listener<>() {};
  }

  private Caller caller(Metadata headers, @Nullable SSLSession session, AccessRules rules) {
    if (engine == null) {
      return session == null || !trust.isClient(session)
          ? Caller.NOBODY
          : commonName(session).map(name -> new Caller(name, 0)).orElse(Caller.NOBODY);
    }
    String ofEtcd = headers.get(RequestHeaders.TOKEN);
    if (ofEtcd != null) {
      return Token.verify(ofEtcd.strip(), rules, Instant.now()).orElse(Caller.NOBODY);
    }
    String authorization = headers.get(RequestHeaders.AUTHORIZATION);
    if (authorization != null) {
      return RequestHeaders.bearerToken(authorization)
          .flatMap(token -> Token.verify(token, rules, Instant.now()))
          .orElse(Caller.NOBODY);
    }
    return session == null || !trust.isClient(session)
        ? Caller.NOBODY
        : commonName(session)
            .flatMap(rules::account)
            .map(account -> new Caller(account.name(), account.generation()))
            .orElse(Caller.NOBODY);
  }

  /// The name in the certificate of a client, which the handshake has verified.
  private static Optional<String> commonName(SSLSession session) {
    try {
      Certificate[] shown = session.getPeerCertificates();
      return shown.length > 0 && shown[0] instanceof X509Certificate certificate
          ? commonName(certificate.getSubjectX500Principal())
          : Optional.empty();
    } catch (SSLPeerUnverifiedException none) {
      return Optional.empty();
    }
  }

  /// The most specific common name: `CN=alice,CN=Users,DC=example,DC=com` is alice.
  static Optional<String> commonName(X500Principal subject) {
    try {
      return new LdapName(subject.getName())
          .getRdns().reversed().stream()
              .filter(part -> part.getType().equalsIgnoreCase("CN"))
              .map(part -> String.valueOf(part.getValue()))
              .findFirst();
    } catch (InvalidNameException none) {
      return Optional.empty();
    }
  }
}

package dengine.grpc.auth;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.grpc.call.ServiceActivity;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.direct.DirectCall;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerAware;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Gives each call a client of the engine with the call's deadline, within the server's maximum.
public final class CallerClients {

  private final Client engine;
  private final Caller caller;

  /// Where the caller is, if that is written down.
  private final String origin;

  /// The engine's, with the rights of the caller.
  private final Client client;

  private final ServiceOptions options;
  private final ServiceActivity.Counter counter;
  private final AsyncClient withDefault;
  private volatile Recent recent;

  /// @param counter counts the requests of these clients
  public CallerClients(Client client, ServiceOptions options, ServiceActivity.Counter counter) {
    this(client, options, counter, Caller.NOBODY, "");
  }

  private CallerClients(
      Client engine,
      ServiceOptions options,
      ServiceActivity.Counter counter,
      Caller caller,
      String origin) {
    this.engine = engine;
    this.caller = caller;
    this.origin = origin;
    this.client = engine instanceof CallerAware aware ? aware.as(caller) : engine;
    this.options = options;
    this.counter = counter;
    this.withDefault = client(options.defaultDeadline());
    this.recent = new Recent(0, withDefault);
  }

  /// Whose rights the clients have.
  public Caller caller() {
    return caller;
  }

  /// The same with the rights of the client whose call is being handled.
  public CallerClients ofThisCaller() {
    Caller calling = CallerInterceptor.ofThisCall();
    return calling.equals(caller) && !AuditLog.isOn()
        ? this
        : new CallerClients(
            engine,
            options,
            counter,
            calling,
            RemoteAddressInterceptor.host(RemoteAddressInterceptor.ofThisCall()));
  }

  /// The client for the unary call that is being handled.
  public AsyncClient forCall() {
    CallerClients own = ofThisCaller();
    return own == this ? forCallOfSameCaller() : own.forCallOfSameCaller();
  }

  private AsyncClient forCallOfSameCaller() {
    Deadline own = DirectCall.DEADLINE.get();
    Deadline deadline = own == null ? Context.current().getDeadline() : own;
    if (deadline == null) {
      return withDefault;
    }
    return within(Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)));
  }

  /// The client for a command of a session.
  ///
  /// @param millis timeout of the command; 0 for the default
  public AsyncClient forMillis(long millis) {
    if (millis == 0) {
      return withDefault;
    }
    // Commands that arrive together usually have the same timeout.
    Recent known = recent;
    if (known.millis != millis) {
      known = new Recent(millis, within(Duration.ofMillis(millis)));
      recent = known;
    }
    return known.client;
  }

  private record Recent(long millis, AsyncClient client) {}

  private AsyncClient within(Duration asked) {
    return client(options.capped(asked));
  }

  private AsyncClient client(Duration deadline) {
    AsyncClient counted = counter.counting(client.withDeadline(deadline).async());
    return AuditLog.isOn() ? AuditLog.around(counted, caller, origin) : counted;
  }
}

package dengine.grpc.service;

import dengine.api.InvalidRequestException;
import dengine.api.Role;
import dengine.kv.access.Caller;
import dengine.kv.access.CallerAware;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds the service that a request is for, and checks that its caller may use it. Thread-safe.
///
/// @param services at least one
/// @param users null if the node has none
record ServiceRouter(List<RemoteService> services, @Nullable CallerAware users) {

  /// The service for a command or a query.
  ///
  /// @param name empty if the caller has named none
  /// @param request supplies the name of the request's record
  RemoteService forRequest(Caller caller, String name, Supplier<String> request) {
    return find(caller, name, service -> service.has(request.get()), "this request");
  }

  /// The service for a subscriber.
  RemoteService forEvents(Caller caller, String name) {
    return find(caller, name, RemoteService::hasEvents, "events");
  }

  private RemoteService find(
      Caller caller, String name, Predicate<RemoteService> fits, String wanted) {
    // Permissions for keys say nothing about a service's data.
    if (users != null && !users.rules().isAdministrator(caller)) {
      throw users.rules().denial(caller, "use a service: that requires the role " + Role.ADMIN);
    }
    if (name.isEmpty() && services.size() == 1) {
      return services.getFirst();
    }
    List<RemoteService> found =
        services.stream()
            .filter(name.isEmpty() ? fits : service -> service.name().equals(name))
            .toList();
    if (found.size() == 1) {
      return found.getFirst();
    }
    throw new InvalidRequestException(
        found.isEmpty()
            ? "this node has no service with %s; it runs %s"
                .formatted(name.isEmpty() ? wanted : "that name", names(services))
            : "the services %s all have %s; name one, as with ReplicaClient.Builder.service"
                .formatted(names(found), wanted));
  }

  private static List<String> names(List<RemoteService> services) {
    return services.stream().map(RemoteService::name).toList();
  }

  /// A log index that this node has applied.
  long appliedIndex() {
    return services.getFirst().appliedIndex();
  }
}

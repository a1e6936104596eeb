package dengine.embedded.http.console;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.Role;
import dengine.api.spi.AsyncCalls;
import dengine.grpc.auth.AuditLog;
import dengine.grpc.request.RequestPipeline;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Account;
import dengine.kv.access.Caller;
import dengine.kv.request.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// The sender of one request to the console.
///
/// @param rules as of the start of the request. They decide what the console offers; the engine
///     checks permissions again for every read and write
/// @param origin the visitor's host
/// @param pipeline runs requests with the visitor's permissions; empty on a node without keys
/// @param seesData whether the visitor may see keys and services, and not only the cluster's status
record Visitor(
    Caller caller,
    AccessRules rules,
    String origin,
    Optional<RequestPipeline> pipeline,
    boolean seesData) {

  /// Empty while authentication is off.
  String name() {
    return rules.isEnabled() ? caller.user() : "";
  }

  /// Runs a request, through the leader if it needs one, and waits for its result.
  <T> T run(Request<T> request) {
    return AsyncCalls.await(pipeline.orElseThrow().viaLeader().submit(request));
  }

  /// Reads this node's copy, which works without a leader.
  RangeResult read(RangeQuery query) {
    return run(new Request.Query(query.policy(ReadPolicy.EVENTUAL)));
  }

  void audit(String call, String subject, String result) {
    if (AuditLog.isOn()) {
      AuditLog.write(caller, origin, call, AuditLog.quoted(subject), result);
    }
  }

  /// The visitor's roles, except for the built-in ones.
  List<Role> roles() {
    Set<String> names = Set.copyOf(rules.account(name()).map(Account::roles).orElse(List.of()));
    return rules.roles().stream().filter(role -> names.contains(role.name())).toList();
  }

  /// The ranges that the visitor's permissions name, in ascending order. They may overlap.
  List<KeyRange> ranges(Predicate<Permission.Access> access) {
    return rules.isAdministrator(caller)
        ? List.of(KeyRange.all())
        : roles().stream()
            .flatMap(role -> role.permissions().stream())
            .filter(permission -> access.test(permission.access()))
            .map(Permission::range)
            .distinct()
            .sorted(Comparator.comparing(KeyRange::from))
            .toList();
  }

  /// The parts of a range that the visitor may read, in ascending order, with neighbors merged.
  List<KeyRange> readable(KeyRange within) {
    List<KeyRange> parts = new ArrayList<>();
    for (KeyRange range : ranges(Permission.Access::reads)) {
      Bytes from = range.from().compareTo(within.from()) > 0 ? range.from() : within.from();
      KeyRange part = new KeyRange(from, range.to().filter(within::isBeforeEnd).or(within::to));
      if (!part.contains(from)) {
        continue;
      }
      if (parts.isEmpty()
          || parts.getLast().to().filter(end -> end.compareTo(from) < 0).isPresent()) {
        parts.add(part);
      } else if (!parts.getLast().containsAll(part)) {
        parts.add(new KeyRange(parts.removeLast().from(), part.to()));
      }
    }
    return parts;
  }

  /// Why the visitor cannot change this key; empty if they can.
  Optional<String> whyReadOnly(Bytes key) {
    if (!rules.isEnabled()) {
      return Optional.of("editing requires authentication, see 'dengine auth enable'");
    }
    if (!seesData) {
      return Optional.of("keys cannot be edited here, because client certificates are required");
    }
    return rules.mayRead(caller, key) && rules.mayWrite(caller, key)
        ? Optional.empty()
        : Optional.of("user " + name() + " needs read and write permission to change this key");
  }
}

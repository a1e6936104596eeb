package dengine.cli.cluster;

import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.Member;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.Connector;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Polls the status of all nodes of a cluster: those at the given endpoints, and every member that
/// one of them knows. Not thread-safe.
final class StatusPoller implements AutoCloseable {

  // A running node answers in milliseconds; a longer wait would only delay the output.
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(2);

  private final Connector connector;
  private final ConnectionOptions.Endpoints found;
  private final Duration wait;
  private @Nullable Client client;

  /// Ids by address, from the last time a node answered with the members.
  private Map<String, Integer> ids = Map.of();

  /// @param timeout longest time to wait for an answer, two seconds at most
  StatusPoller(Connector connector, ConnectionOptions.Endpoints found, Duration timeout) {
    this.connector = connector;
    this.found = found;
    this.wait = timeout.compareTo(LONGEST_WAIT) < 0 ? timeout : LONGEST_WAIT;
  }

  /// The present status of all nodes.
  ClusterStatus poll() {
    try {
      ids = members();
    } catch (DEngineException e) {
      // No node answered. The reports say why for each address.
    }
    Set<String> addresses = new LinkedHashSet<>(ids.keySet());
    addresses.addAll(found.endpoints());
    return ClusterStatus.of(connector.status(List.copyOf(addresses), wait), ids);
  }

  private Map<String, Integer> members() {
    Client asked = client;
    if (asked == null) {
      asked = connector.connect(found.endpoints(), wait);
      client = asked;
    }
    Map<String, Integer> members = new LinkedHashMap<>();
    for (Member member : asked.members()) {
      if (!member.address().isEmpty()) {
        members.put(member.address(), member.id());
      }
    }
    return members;
  }

  @Override
  public void close() {
    Client opened = client;
    if (opened != null) {
      opened.close();
    }
  }
}

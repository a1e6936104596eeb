package dengine.cli.cluster;

import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.Connector;
import dengine.cli.context.NodeReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Polls the status of all nodes of a cluster: those at the given endpoints, and every member that
/// one of them knows. Not thread-safe.
final class StatusPoller {

  // A running node responds in milliseconds; a longer wait would only delay the output.
  private static final Duration DEFAULT_WAIT = Duration.ofSeconds(2);

  private final Connector connector;
  private final ConnectionOptions.Endpoints found;
  private final Duration wait;

  /// Ids by address, from the last time a node responded with the members.
  private Map<String, Integer> ids = Map.of();

  /// @param timeout how long to wait for each response; two seconds if empty
  StatusPoller(Connector connector, ConnectionOptions.Endpoints found, Optional<Duration> timeout) {
    this.connector = connector;
    this.found = found;
    this.wait = timeout.orElse(DEFAULT_WAIT);
  }

  /// The current status of all nodes. Takes a second round if the first finds other members than
  /// were known.
  ClusterStatus poll() {
    List<String> asked = addresses();
    List<NodeReport> reports = connector.status(asked, wait);
    ClusterStatus.of(reports, ids)
        .bestInformed()
        .map(node -> connector.members(node.address(), wait))
        .filter(members -> !members.isEmpty())
        .ifPresent(members -> ids = members);
    return ClusterStatus.of(
        asked.equals(addresses()) ? reports : connector.status(addresses(), wait), ids);
  }

  private List<String> addresses() {
    return Stream.concat(ids.keySet().stream(), found.endpoints().stream()).distinct().toList();
  }
}

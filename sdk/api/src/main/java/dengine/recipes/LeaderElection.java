package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyValue;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;

/// Leader election among an application's own processes. It is unrelated to the election of the
/// d-engine cluster's leader.
///
/// ```java
/// LeaderElection election = LeaderElection.of(client, "workers");
/// try (Leadership leads = election.campaign("10.0.0.7:8080")) {
///   leads.onLost(work::stop);
///   work.run();
/// }
/// ```
///
/// Candidates become the leader in arrival order. See the package documentation for what happens
/// when a leader dies or is paused.
public final class LeaderElection {

  private final WaitingLine line;

  private LeaderElection(WaitingLine line) {
    this.line = line;
  }

  /// Returns the election with this name.
  ///
  /// @param client any client of the cluster; the caller remains responsible for closing it
  /// @param name any string of up to 1024 bytes; the keys begin with `/elections/name/`
  public static LeaderElection of(Client client, String name) {
    String prefix = RecipeKeys.prefix("elections", name);
    return new LeaderElection(new WaitingLine(client, prefix, WaitingLine.DEFAULT_TTL, 1));
  }

  /// Returns a copy with a different TTL; see [DistributedLock#withTimeToLive].
  public LeaderElection withTimeToLive(Duration ttl) {
    return new LeaderElection(new WaitingLine(line.client(), line.prefix(), ttl, line.places()));
  }

  /// Waits until this process is the leader.
  ///
  /// @param value the value to publish as the leader, such as an address
  /// @throws dengine.api.ClusterUnavailableException if the cluster cannot be reached, or the
  ///     thread is interrupted
  public Leadership campaign(String value) {
    return new Leadership(line.enter(Bytes.of(value)));
  }

  /// Campaigns for a limited time.
  ///
  /// Returns empty if the timeout elapses, even if the cluster does not respond. The call may take
  /// up to a second longer than the timeout.
  public Optional<Leadership> campaign(String value, Duration timeout) {
    return line.enter(Bytes.of(value), timeout).map(Leadership::new);
  }

  /// Returns the value that the current leader published; empty if there is no leader.
  public Optional<String> leader() {
    return line.first().map(KeyValue::text);
  }

  /// Reports the current leader and every change to a listener, until the result is closed.
  ///
  /// @param listener receives the leader's published value, or empty if there is no leader; called
  ///     serially on a dedicated thread
  public PrefixCache observe(Consumer<? super Optional<String>> listener) {
    return PrefixCache.observe(
        line.client(),
        line.prefix(),
        candidates ->
            candidates.stream()
                .min(Comparator.comparingLong(KeyValue::createRevision))
                .map(KeyValue::text),
        listener);
  }
}

package dengine.operations;

import dengine.engine.spi.StorageEngine;
import dengine.grpc.admin.JoinClient.Cluster;
import dengine.server.config.MemberPattern;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Decides whether an initial member of a [MemberPattern] bootstraps the cluster or joins it.
///
/// Raft bootstraps a cluster only if all initial members have new disks, so one of them that has
/// kept its data prevents a second cluster. But a cluster that has grown can outlive all their
/// disks. A node with a new disk therefore asks the other ordinals first, and joins the cluster
/// that it finds. This also lets the pattern or the initial size change, although the id of a new
/// cluster is derived from them.
///
/// It asks at every start until it has data. Not thread-safe.
public final class OrdinalStart {
  /// More than any cluster has voters in practice.
  private static final int MIN_ASKED = 9;

  private final MemberPattern pattern;
  private final int self;
  private final Function<List<String>, Optional<Cluster>> search;
  private boolean searched;
  private Optional<Cluster> found = Optional.empty();

  /// @param search asks the nodes at these addresses, and returns the cluster of one that has data
  public OrdinalStart(
      MemberPattern pattern, int self, Function<List<String>, Optional<Cluster>> search) {
    this.pattern = pattern;
    this.self = self;
    this.search = search;
  }

  /// The id that a directory without an identity gets.
  ///
  /// @param derived the id that a new cluster would have
  public long clusterOfNewDisk(long derived) {
    return existing().map(Cluster::clusterId).orElse(derived);
  }

  /// The members through which the node joins unless its data says that it is a member; empty if it
  /// starts as an initial member.
  ///
  /// @param derived the id that a new cluster would have
  public List<String> seeds(StorageEngine storage, long derived) {
    if (hasData(storage)) {
      return others(pattern.initialSize());
    }
    if (existing().isEmpty()) {
      long own = storage.meta().identity().map(stored -> stored.clusterId()).orElse(derived);
      // With another id, this node had already found a cluster before it restarted.
      return own == derived ? List.of() : others(pattern.initialSize());
    }
    Cluster cluster = existing().get();
    if (cluster.clusterId() == derived && cluster.members().keySet().equals(initialIds())) {
      // This disk may be one that the cluster was bootstrapped with. Only the bootstrap can tell it
      // so, because the initial membership is not in the log.
      return List.of();
    }
    Map<Integer, String> members = new TreeMap<>(cluster.members());
    members.remove(self);
    members.values().removeIf(String::isEmpty);
    return members.isEmpty() ? others(pattern.initialSize()) : List.copyOf(members.values());
  }

  private static boolean hasData(StorageEngine storage) {
    return storage.meta().founders().isPresent()
        || storage.log().recovered().log().lastIndex() > 0
        || storage.snapshots().latest().isPresent();
  }

  private Optional<Cluster> existing() {
    if (!searched) {
      searched = true;
      // A cluster that has a quorum without the initial members has a voter among these.
      found = search.apply(others(Math.max(MIN_ASKED, 2 * pattern.initialSize() + 1)));
    }
    return found;
  }

  private Set<Integer> initialIds() {
    return IntStream.rangeClosed(1, pattern.initialSize()).boxed().collect(Collectors.toSet());
  }

  private List<String> others(int lastId) {
    return IntStream.rangeClosed(1, lastId)
        .filter(id -> id != self)
        .mapToObj(id -> pattern.addressOf(id).toString())
        .toList();
  }
}

package dengine.embedded;

import dengine.api.ClusterMember;
import dengine.engine.Node;
import dengine.engine.NodeException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Takes a node out of service for maintenance and back into it. While it is out, it hands
/// leadership to other nodes; it keeps its vote and its data, and goes on answering. A restart
/// takes it back into service.
///
/// Nodes do not know of each other's drain. So a node that is elected again chooses another
/// successor, and leads for a while when it has tried them all.
///
/// Any thread.
final class Drain {

  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration LONGEST_TRANSFER = Duration.ofSeconds(5);

  private final Node node;
  private final ClusterView cluster;

  /// Null while the node is in service. Each drain has a worker of its own, which ends with it.
  private volatile @Nullable Thread worker;

  Drain(Node node, ClusterView cluster) {
    this.node = node;
    this.cluster = cluster;
  }

  boolean isOn() {
    return worker != null;
  }

  synchronized void begin() {
    if (worker == null) {
      Thread fresh = Thread.ofVirtual().name("dengine-drain").unstarted(this::handOver);
      worker = fresh;
      fresh.start();
    }
  }

  synchronized void end() {
    worker = null;
  }

  private void handOver() {
    TriedSuccessors tried = new TriedSuccessors();
    try {
      while (Thread.currentThread().equals(worker) && !node.condition().isEnding()) {
        tried.observe(node.role().leader(), System.nanoTime());
        if (node.condition().isLeading()) {
          successor(tried).ifPresent(id -> tried.offered(id, transfer(id), System.nanoTime()));
        }
        Thread.sleep(PAUSE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Of the voters that answer and are not passed over, the one with the most of the log.
  private Optional<Integer> successor(TriedSuccessors tried) {
    try {
      return cluster.view().members().stream()
          .filter(member -> member.standing() == ClusterMember.Standing.VOTER)
          .filter(member -> member.id() != node.id() && !tried.contains(member.id()))
          .filter(member -> member.silentMillis().orElse(1) == 0)
          .min(Comparator.comparingLong(member -> member.lag().orElse(Long.MAX_VALUE)))
          .map(ClusterMember::id);
    } catch (NodeException stoppingOrBusy) {
      return Optional.empty();
    }
  }

  private boolean transfer(int to) {
    try {
      node.transferLeadership(to, LONGEST_TRANSFER);
      return true;
    } catch (NodeException refused) {
      return false;
    }
  }
}

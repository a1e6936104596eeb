package dengine.testkit.simulation.workload;

import dengine.engine.replica.PeerReport;
import dengine.engine.spi.Transport;
import dengine.raft.ClusterVersion;
import dengine.raft.Message;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/// Changes what a node tells its peers about its release.
@NullMarked
public final class ChangedReports extends ForwardingTransport {
  private final UnaryOperator<ClusterVersion> newest;
  private final UnaryOperator<PeerReport.Application> application;

  public ChangedReports(
      Transport network,
      UnaryOperator<ClusterVersion> newest,
      UnaryOperator<PeerReport.Application> application) {
    super(network);
    this.newest = newest;
    this.application = application;
  }

  @Override
  public void send(int to, Message message) {
    super.send(to, PeerReport.of(message).map(it -> change(it).toMessage()).orElse(message));
  }

  private PeerReport change(PeerReport it) {
    return new PeerReport(
        it.release(),
        newest.apply(it.newest()),
        it.holdsUpgrade(),
        it.health(),
        it.unconfirmedCopy(),
        it.unreadable(),
        it.agreedIndex(),
        it.repairs(),
        it.suspicion(),
        it.heardSuspicion(),
        it.neededIndex(),
        it.acknowledged(),
        it.lostEntries(),
        it.latest(),
        it.replies(),
        it.applied(),
        it.candidacy(),
        it.committed(),
        it.snapshotTurn(),
        it.wallMillis(),
        application.apply(it.application()),
        it.clockCheck(),
        it.services());
  }
}

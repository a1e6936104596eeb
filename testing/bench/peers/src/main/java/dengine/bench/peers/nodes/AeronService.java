package dengine.bench.peers.nodes;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.YieldingIdleStrategy;
import org.jspecify.annotations.Nullable;

/// The state machine of one node of Aeron Cluster. The thread of the service's container owns
/// it.
final class AeronService implements ClusteredService {

  private final Counter counter;
  private final UnsafeBuffer result = new UnsafeBuffer(new byte[Long.BYTES]);
  private IdleStrategy idle = YieldingIdleStrategy.INSTANCE;

  AeronService(Counter counter) {
    this.counter = counter;
  }

  @Override
  public void onStart(Cluster cluster, @Nullable Image snapshot) {
    idle = cluster.idleStrategy();
  }

  @Override
  public void onSessionMessage(
      ClientSession session,
      long time,
      DirectBuffer buffer,
      int offset,
      int length,
      Header header) {
    result.putLong(0, counter.add(buffer.getLong(offset)));
    while (isTemporary(session.offer(result, 0, Long.BYTES))) {
      idle.idle();
    }
  }

  /// Whether the result of an offer asks for another try.
  static boolean isTemporary(long result) {
    return result == Publication.BACK_PRESSURED || result == Publication.ADMIN_ACTION;
  }

  @Override
  public void onTakeSnapshot(ExclusivePublication snapshot) {
    throw new UnsupportedOperationException("no snapshot is asked for");
  }

  @Override
  public void onSessionOpen(ClientSession session, long time) {}

  @Override
  public void onSessionClose(ClientSession session, long time, CloseReason reason) {}

  @Override
  public void onTimerEvent(long correlation, long time) {}

  @Override
  public void onRoleChange(Cluster.Role role) {}

  @Override
  public void onTerminate(Cluster cluster) {}
}

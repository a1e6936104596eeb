package dengine.engine.loop;

import dengine.engine.identity.Credentials;
import dengine.engine.identity.PeerGate;
import dengine.engine.spi.Clock;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Message;
import dengine.raft.RoleChange;
import java.time.Duration;

/// Connects a [PeerGate] to the other components of its node. Any thread.
public record GateHost(EventLoop loop, Clock clock) implements PeerGate.Host {

  /// Creates the gate of a node that is starting.
  ///
  /// @param address the node's configured address
  public PeerGate newGate(int self, MetaStore meta, String address, Duration electionTimeout) {
    long process =
        (clock.nanoTime() * 31 + clock.wallMillis()) * 31 + address.hashCode() + meta.incarnation();
    long identity = meta.clusterIdentity();
    Credentials start =
        new Credentials(
            identity, identity != 0, meta.incarnation(), process, Credentials.UNLISTED, address);
    return new PeerGate(self, start, electionTimeout, this);
  }

  @Override
  public long nanoTime() {
    return clock.nanoTime();
  }

  @Override
  public RoleChange role() {
    return loop.leadership().role();
  }

  @Override
  public void send(int to, Message message) {
    loop.components().transport().send(to, message);
  }

  @Override
  public void store(long identity) {
    loop.components().writer().changeMeta(meta -> meta.setClusterIdentity(identity));
  }

  @Override
  public void stop(String reason) {
    loop.fail(new StorageException.Inconsistent(reason));
  }
}

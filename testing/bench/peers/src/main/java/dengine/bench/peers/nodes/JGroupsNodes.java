package dengine.bench.peers.nodes;

import java.io.DataInput;
import java.io.DataOutput;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.protocols.FRAG4;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.FileBasedLog;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/// jgroups-raft with its log in files and syncs turned on, over TCP between fixed addresses. It
/// takes no snapshots and has no failure detection.
final class JGroupsNodes implements Nodes {

  private static final List<String> NAMES = List.of("node-0", "node-1", "node-2");

  private record CounterMachine(Counter counter) implements StateMachine {
    @Override
    public byte @Nullable [] apply(byte[] command, int offset, int length, boolean respond) {
      long value = counter.add(ByteBuffer.wrap(command, offset, length).getLong());
      return respond ? Counter.encode(value) : null;
    }

    @Override
    public void readContentFrom(DataInput snapshot) {
      throw new UnsupportedOperationException("snapshots are turned off");
    }

    @Override
    public void writeContentTo(DataOutput snapshot) {
      throw new UnsupportedOperationException("snapshots are turned off");
    }
  }

  private final List<Counter> counters = Counter.forEachNode();
  private final List<RaftHandle> nodes = new ArrayList<>();
  private RaftHandle leader;

  JGroupsNodes(Path data) throws Exception {
    List<InetSocketAddress> addresses =
        Loopback.freeTcpPorts(COUNT).stream().map(Loopback::socket).toList();
    for (int i = 0; i < COUNT; i++) {
      JChannel channel = channel(NAMES.get(i), addresses.get(i), addresses, data);
      nodes.add(new RaftHandle(channel, new CounterMachine(counters.get(i))));
      channel.connect("peers");
    }
    leader = nodes.getFirst();
  }

  private static JChannel channel(
      String name, InetSocketAddress self, List<InetSocketAddress> all, Path data)
      throws Exception {
    TCP tcp = new TCP();
    tcp.setBindAddr(self.getAddress());
    tcp.setBindPort(self.getPort());
    tcp.setPortRange(0);
    tcp.tcpNodelay(true);
    RAFT raft =
        new RAFT()
            .members(NAMES)
            .raftId(name)
            .logClass(FileBasedLog.class.getName())
            .logDir(data.toString())
            .logUseFsync(true)
            .maxLogSize(Long.MAX_VALUE);
    JChannel channel =
        new JChannel(
            tcp,
            new TCPPING().setInitialHosts(all).portRange(0),
            new NAKACK2().useMcastXmit(false),
            new UNICAST3(),
            new STABLE(),
            new NO_DUPES(),
            new GMS(),
            new UFC(),
            new MFC(),
            new FRAG4(),
            new ELECTION(),
            raft,
            new REDIRECT());
    tcp.disableDiagnostics(); // they would listen for multicasts once the channel connects
    return channel.name(name);
  }

  @Override
  public boolean findLeader() {
    var found = nodes.stream().filter(RaftHandle::isLeader).findAny();
    found.ifPresent(node -> leader = node);
    return found.isPresent();
  }

  @Override
  public void add(long amount, Response response) throws Exception {
    response.expect(leader.setAsync(Counter.encode(amount), 0, Long.BYTES), Counter::decode);
  }

  @Override
  public List<Counter> counters() {
    return counters;
  }
}

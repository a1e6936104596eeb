package dengine.bench.peers.nodes;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;

/// Apache Ratis with its synced, segmented log, over gRPC, without snapshots. Commands are
/// submitted in-process on the leader. A system property that starts with `raft.` overrides the
/// Ratis setting of the same name.
final class RatisNodes implements Nodes {

  /// Ratis must survive the other sides' turns. With these timeouts it neither shuts down nor holds
  /// an election after a suspension. The heartbeat interval keeps its default.
  private static final Map<String, String> TIMEOUTS =
      Map.of(
          "raft.server.close.threshold", "1d",
          "raft.server.leaderelection.leader.step-down.wait-time", "1d",
          "raft.server.rpc.slowness.timeout", "1d",
          "raft.server.rpc.timeout.max", "1d");

  /// Settings for throughput that keep every acknowledged command on the disks of a majority.
  /// `testing/bench/README.md` explains each. `async-flush` stays off, because it can advance the
  /// flush index past entries that were written after the sync began.
  private static final Map<String, String> TUNING =
      Map.of(
          "raft.client.async.outstanding-requests.max", "10000",
          "raft.server.log.appender.wait-time.min", "0ms",
          "raft.server.log.log-metadata.enabled", "false",
          "raft.server.log.append-entries.compose.enabled", "false",
          "raft.server.log.read.lock.enabled", "false",
          "raft.server.log.force.sync.num", "4096",
          "raft.grpc.server.heartbeat.channel", "false");

  private static final class CounterMachine extends BaseStateMachine {
    private final Counter counter;

    CounterMachine(Counter counter) {
      this.counter = counter;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      LogEntryProto entry = transaction.getLogEntry();
      byte[] command = entry.getStateMachineLogEntry().getLogData().toByteArray();
      long value = counter.add(Counter.decode(command));
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return CompletableFuture.completedFuture(message(value));
    }
  }

  private final List<Counter> counters = Counter.forEachNode();
  private final List<RaftServer.Division> nodes = new ArrayList<>();
  private final ClientId client = ClientId.randomId();
  private final RaftGroup group;
  private RaftServer.Division leader;
  private long calls;

  RatisNodes(Path data) throws IOException {
    List<Integer> ports = Loopback.freeTcpPorts(COUNT);
    List<RaftPeer> peers = new ArrayList<>();
    for (int i = 0; i < COUNT; i++) {
      String address = Loopback.address(ports.get(i));
      peers.add(RaftPeer.newBuilder().setId("node-" + i).setAddress(address).build());
    }
    group = RaftGroup.valueOf(RaftGroupId.randomId(), peers);
    for (int i = 0; i < COUNT; i++) {
      RaftProperties properties = properties(ports.get(i), data.resolve("node-" + i));
      // Only the last node to start runs for leader: a split vote would not be retried for hours.
      TimeDuration firstElection = i == COUNT - 1 ? TimeDuration.ONE_SECOND : TimeDuration.ONE_DAY;
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, firstElection);
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, firstElection);
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(peers.get(i).getId())
              .setGroup(group)
              .setProperties(properties)
              .setStateMachine(new CounterMachine(counters.get(i)))
              .setOption(RaftStorage.StartupOption.FORMAT)
              .build();
      server.start();
      nodes.add(server.getDivision(group.getGroupId()));
    }
    leader = nodes.getFirst();
  }

  /// A remote client, which starts with the node that runs for leader.
  RaftClient newClient() {
    return RaftClient.newBuilder()
        .setRaftGroup(group)
        .setLeaderId(nodes.getLast().getId())
        .setProperties(sharedProperties())
        .build();
  }

  private static RaftProperties sharedProperties() {
    RaftProperties properties = new RaftProperties();
    TIMEOUTS.forEach(properties::set);
    TUNING.forEach(properties::set);
    System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.startsWith("raft."))
        .forEach(name -> properties.set(name, System.getProperty(name)));
    return properties;
  }

  private static RaftProperties properties(int port, Path directory) {
    RaftProperties properties = sharedProperties();
    GrpcConfigKeys.Server.setHost(properties, Loopback.HOST);
    GrpcConfigKeys.Server.setPort(properties, port);
    RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
    return properties;
  }

  static Message message(long number) {
    return Message.valueOf(UnsafeByteOperations.unsafeWrap(Counter.encode(number)));
  }

  @Override
  public boolean findLeader() {
    var found = nodes.stream().filter(node -> node.getInfo().isLeaderReady()).findAny();
    found.ifPresent(node -> leader = node);
    return found.isPresent();
  }

  @Override
  public void add(long amount, Response response) throws IOException {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(leader.getId())
            .setGroupId(leader.getMemberId().getGroupId())
            .setCallId(++calls)
            .setType(RaftClientRequest.writeRequestType())
            .setMessage(message(amount))
            .build();
    // RaftServer's method of this name calls the same code, but on a pool thread that the caller
    // waits for. That would cost two thread switches per command.
    expect(((RaftClientAsynchronousProtocol) leader).submitClientRequestAsync(request), response);
  }

  static void expect(CompletableFuture<RaftClientReply> command, Response response) {
    var _ =
        command.whenComplete(
            (reply, failure) -> {
              if (failure != null) {
                response.failed(failure);
              } else if (reply.isSuccess()) {
                response.succeeded(Counter.decode(reply.getMessage().getContent().toByteArray()));
              } else {
                response.failed(reply);
              }
            });
  }

  @Override
  public List<Counter> counters() {
    return counters;
  }
}

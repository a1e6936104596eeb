package dengine.bench.etcd;

import dengine.chaos.cluster.Await;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import dengine.proto.etcd.MaintenanceGrpc;
import dengine.proto.etcd.StatusRequest;
import dengine.proto.etcd.StatusResponse;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The processes of one [ServerProgram] on loopback, and a connection to each. Nodes are numbered
/// from 0. The benchmark's thread starts and kills them; any thread may use the connections.
final class ServerCluster implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final long MB = 1_000_000;

  private final ServerProgram program;
  private final Path directory;
  private final List<String> clients;
  private final List<String> peers;
  private final List<ChildProcess> processes = new ArrayList<>();
  private final List<ManagedChannel> channels;

  ServerCluster(ServerProgram program, int nodes, Path parent) throws IOException {
    this.program = program;
    this.directory = Files.createDirectories(parent.resolve(program.name()));
    this.clients = Stream.generate(TestPorts::address).limit(nodes).toList();
    this.peers = Stream.generate(TestPorts::address).limit(nodes).toList();
    this.channels = clients.stream().map(ServerCluster::connect).toList();
    for (int node = 0; node < nodes; node++) {
      processes.add(launch(node));
    }
  }

  String name() {
    return program.name();
  }

  int size() {
    return channels.size();
  }

  /// The addresses of all nodes, for a native client.
  String endpoints() {
    return String.join(",", clients);
  }

  ManagedChannel channel(int node) {
    return channels.get(node);
  }

  /// Waits until a node leads. It asks through etcd's protocol, which turns the history on.
  int leader() {
    return Await.await("a leader of " + name() + ", whose logs are in " + directory, PATIENCE)
        .until(
            () -> IntStream.range(0, size()).filter(this::leads).findFirst(),
            OptionalInt::isPresent)
        .orElseThrow();
  }

  /// The processor time of all nodes since their last start.
  Duration processorTime() {
    return processes.stream().map(ChildProcess::cpuTime).reduce(Duration.ZERO, Duration::plus);
  }

  long liveHeap(int node) throws IOException {
    return program.liveHeap(processes.get(node).pid(), clients.get(node));
  }

  /// A node's memory and disk use, as Linux reports them.
  String usage(int node) throws IOException {
    Path process = Path.of("/proc", String.valueOf(processes.get(node).pid()));
    String facts = Files.readString(process.resolve("status"));
    return "%d MB resident (peak %d), %d MB of it mapped files, %d MB on disk"
        .formatted(
            ServerProgram.number("VmRSS:\\s+(\\d+)", facts) * 1024 / MB,
            ServerProgram.number("VmHWM:\\s+(\\d+)", facts) * 1024 / MB,
            ServerProgram.number("RssFile:\\s+(\\d+)", facts) * 1024 / MB,
            size(directory.resolve("node-" + (node + 1)).toFile()) / MB);
  }

  /// Unlike `Files.walk`, this tolerates files that are deleted meanwhile.
  private static long size(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(ServerCluster::size).sum();
  }

  void kill(int node) {
    processes.get(node).kill();
  }

  /// Ends a node in good order.
  void stop(int node) {
    processes.get(node).stop();
  }

  void restart(int node) {
    processes.set(node, launch(node));
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    processes.forEach(ChildProcess::close);
  }

  private boolean leads(int node) {
    channel(node).resetConnectBackoff();
    try {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(channel(node))
              .withDeadlineAfter(2, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance());
      return status.getLeader() == status.getHeader().getMemberId();
    } catch (StatusRuntimeException down) {
      return false;
    }
  }

  private ChildProcess launch(int node) {
    Path data = directory.resolve("node-" + (node + 1));
    Launcher launcher = Launcher.program(program.command(node, data, clients, peers));
    for (Map.Entry<String, String> variable : program.environment().entrySet()) {
      launcher = launcher.environment(variable.getKey(), variable.getValue());
    }
    return launcher.logTo(Path.of(data + ".log")).start();
  }

  private static ManagedChannel connect(String address) {
    return Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(64 << 20)
        .build();
  }
}

package dengine.bench.suite;

import com.google.protobuf.ByteString;
import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.ReadPolicy;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.BenchCluster.Durability;
import dengine.bench.cluster.ChildProcess;
import dengine.bench.cluster.NodeMain;
import dengine.bench.cluster.ServerMain;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ClosedLoop;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Payload;
import dengine.bench.measure.RandomPuts;
import dengine.bench.measure.Report;
import dengine.bench.measure.Side;
import dengine.client.GrpcClient;
import dengine.proto.client.ReadConsistencyPolicy;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/// P10, P11: throughput of clients over gRPC. Unary calls are compared with an empty call, the
/// session stream with unary calls and with an echoing stream. Every node is a process of its own.
public final class GrpcThroughput {

  private static final int IN_FLIGHT = 100;
  private static final ReadConsistencyPolicy LINEARIZABLE =
      ReadConsistencyPolicy.READ_CONSISTENCY_POLICY_LINEARIZABLE_READ;
  private static final ReadConsistencyPolicy LEASE =
      ReadConsistencyPolicy.READ_CONSISTENCY_POLICY_LEASE_READ;

  private GrpcThroughput() {}

  public static void run(BenchOptions options, Report report) throws Exception {
    ByteString[] keys = UnaryLoad.keys(options.keys());
    try (Remote disk = new Remote(options, Durability.DISK);
        Remote memory = new Remote(options, Durability.PAGE_CACHE)) {
      UnaryLoad unaryLoad = new UnaryLoad(memory.channel, keys);
      StreamLoad streamLoad = new StreamLoad(memory.channel, keys);
      List<Side> sides = new ArrayList<>();
      Supplier<Duration> cpu = memory::cpu;
      sides.add(new Side("empty unary echo", unaryLoad.echo(IN_FLIGHT), cpu));
      sides.add(
          new Side(
              "unary put, durable",
              disk.led(new UnaryLoad(disk.channel, keys).puts(IN_FLIGHT)),
              disk::cpu));
      sides.add(new Side("unary put, page cache", memory.led(unaryLoad.puts(IN_FLIGHT)), cpu));
      sides.add(
          new Side("unary linearizable", memory.led(unaryLoad.gets(IN_FLIGHT, LINEARIZABLE)), cpu));
      sides.add(new Side("unary lease", memory.led(unaryLoad.gets(IN_FLIGHT, LEASE)), cpu));
      sides.add(new Side("stream echo", streamLoad.echo(IN_FLIGHT), cpu));
      sides.add(
          new Side(
              "stream put, durable",
              disk.led(new StreamLoad(disk.channel, keys).puts(IN_FLIGHT)),
              disk::cpu));
      sides.add(new Side("stream put, page cache", memory.led(streamLoad.puts(IN_FLIGHT)), cpu));
      sides.add(
          new Side(
              "stream linearizable", memory.led(streamLoad.gets(IN_FLIGHT, LINEARIZABLE)), cpu));
      sides.add(new Side("stream lease", memory.led(streamLoad.gets(IN_FLIGHT, LEASE)), cpu));
      clients(options, sides, memory, disk, IN_FLIGHT, "");
      Comparison comparison = Comparison.measure(options, sides);
      judge(report, comparison);
      report.absolute("gRPC, 100 in flight", comparison);
      report.absolute("gRPC", others(options, memory, disk, keys));
    }
  }

  /// The same by `GrpcClient`, as applications use it.
  private static void clients(
      BenchOptions options,
      List<Side> sides,
      Remote memory,
      Remote disk,
      int inFlight,
      String suffix) {
    Bytes[] keys = Payload.keys(options.keys());
    AsyncClient client = memory.client.async();
    sides.add(
        new Side(
            "GrpcClient put, durable" + suffix,
            disk.led(RandomPuts.async(disk.client, options, inFlight)),
            disk::cpu));
    sides.add(
        new Side(
            "GrpcClient put, page cache" + suffix,
            memory.led(RandomPuts.async(memory.client, options, inFlight)),
            memory::cpu));
    for (ReadPolicy policy : List.of(ReadPolicy.LINEARIZABLE, ReadPolicy.LEASE)) {
      sides.add(
          new Side(
              "GrpcClient " + policy.name().toLowerCase(Locale.ROOT) + suffix,
              memory.led(
                  ClosedLoop.futures(inFlight, keys.length, key -> client.get(keys[key], policy))),
              memory::cpu));
    }
  }

  /// The same with one and with a thousand calls in flight.
  private static Comparison others(
      BenchOptions options, Remote memory, Remote disk, ByteString[] keys) throws Exception {
    List<Side> sides = new ArrayList<>();
    for (int inFlight : new int[] {1, 1000}) {
      String suffix = ", " + inFlight + " in flight";
      UnaryLoad unaryLoad = new UnaryLoad(memory.channel, keys);
      StreamLoad streamLoad = new StreamLoad(memory.channel, keys);
      Side.Load durableCalls = new UnaryLoad(disk.channel, keys).puts(inFlight);
      Side.Load durableStream = new StreamLoad(disk.channel, keys).puts(inFlight);
      sides.add(new Side("unary put, durable" + suffix, disk.led(durableCalls), disk::cpu));
      sides.add(new Side("stream put, durable" + suffix, disk.led(durableStream), disk::cpu));
      sides.add(
          new Side(
              "unary put, page cache" + suffix, memory.led(unaryLoad.puts(inFlight)), memory::cpu));
      sides.add(
          new Side(
              "stream put, page cache" + suffix,
              memory.led(streamLoad.puts(inFlight)),
              memory::cpu));
      sides.add(
          new Side(
              "unary linearizable" + suffix,
              memory.led(unaryLoad.gets(inFlight, LINEARIZABLE)),
              memory::cpu));
      sides.add(
          new Side(
              "stream linearizable" + suffix,
              memory.led(streamLoad.gets(inFlight, LINEARIZABLE)),
              memory::cpu));
      sides.add(
          new Side(
              "unary lease" + suffix, memory.led(unaryLoad.gets(inFlight, LEASE)), memory::cpu));
      sides.add(
          new Side(
              "stream lease" + suffix, memory.led(streamLoad.gets(inFlight, LEASE)), memory::cpu));
      clients(options, sides, memory, disk, inFlight, suffix);
    }
    return Comparison.measure(options, sides);
  }

  private static void judge(Report report, Comparison comparison) {
    unary(report, comparison, "unary put, durable", 0.35, "0.40");
    unary(report, comparison, "unary put, page cache", 0.5, "0.56");
    unary(report, comparison, "unary linearizable", 0.6, "0.66");
    unary(report, comparison, "unary lease", 0.85, "1.0");
    for (String read : List.of("linearizable", "lease")) {
      report.atLeast(
          "P11: session stream vs unary, " + read + ", 100 in flight",
          comparison,
          "stream " + read,
          "unary " + read,
          2.5,
          "2.7-2.8");
      report.atLeast(
          "P11: the same by GrpcClient",
          comparison,
          "GrpcClient " + read,
          "unary " + read,
          2.5,
          "not measured");
    }
    report.atLeast(
        "P11: stream put, page cache, vs stream echo, 100 in flight",
        comparison,
        "stream put, page cache",
        "stream echo",
        0.5,
        "0.6");
  }

  private static void unary(
      Report report, Comparison comparison, String what, double wanted, String prototype) {
    report.atLeast(
        "P10: " + what + " vs empty unary echo, 100 in flight",
        comparison,
        what,
        "empty unary echo",
        wanted,
        prototype);
  }

  /// Three nodes in processes of their own, the first of them leading, and a connection to it.
  private static final class Remote implements AutoCloseable {
    private final Path dir;
    private final ChildProcess server;
    private final List<ChildProcess> followers = new ArrayList<>();
    private final MultiThreadIoEventLoopGroup loop =
        new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final ManagedChannel channel;
    private final GrpcClient client;

    Remote(BenchOptions options, Durability durability) throws Exception {
      dir = Files.createTempDirectory(options.dir(), "bench");
      String addresses = BenchCluster.freeAddresses(3);
      for (int id = 2; id <= 3; id++) {
        followers.add(NodeMain.start(id, addresses, dir, durability, options.election()));
      }
      server = ServerMain.start(addresses, dir, durability, options.election());
      channel =
          NettyChannelBuilder.forTarget("dns:///" + addresses.split(",", -1)[0])
              .channelType(NioSocketChannel.class)
              .eventLoopGroup(loop)
              .directExecutor()
              .usePlaintext()
              .disableServiceConfigLookUp()
              .build();
      client = GrpcClient.connect(addresses);
      Side.Load fill = new StreamLoad(channel, UnaryLoad.keys(options.keys())).puts(1000);
      led(fill).run(options.warmUp());
    }

    Side.Load led(Side.Load load) {
      return time -> {
        for (int i = 0; !server.ask("leading?").equals("true"); i++) {
          if (i == 300) {
            throw new IOException("node 1 does not become leader");
          }
          Thread.sleep(100);
          for (ChildProcess follower : followers) {
            follower.ask("yield");
          }
        }
        return load.run(time);
      };
    }

    Duration cpu() {
      return followers.stream().map(ChildProcess::cpu).reduce(server.cpu(), Duration::plus);
    }

    @Override
    public void close() throws IOException {
      client.close();
      channel.shutdownNow();
      io.netty.util.concurrent.Future<?> _ = loop.shutdownGracefully();
      server.close();
      for (ChildProcess follower : followers) {
        follower.close();
      }
      BenchCluster.delete(dir);
    }
  }
}

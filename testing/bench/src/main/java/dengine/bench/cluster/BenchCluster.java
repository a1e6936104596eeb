package dengine.bench.cluster;

import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Sample;
import dengine.embedded.EmbeddedClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.Persistence;
import dengine.engine.file.PortableFiles;
import dengine.fixtures.TestPorts;
import dengine.fixtures.load.ClosedLoop;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import dengine.raft.RaftOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// One or three nodes of this engine. Node 1 leads and runs in this process.
public final class BenchCluster implements AutoCloseable {

  /// How long a benchmark waits for a node before it fails.
  public static final Duration PATIENCE = Duration.ofSeconds(30);

  private final Path dir;
  private final EmbeddedEngine leader;
  private final List<ChildProcess> children = new ArrayList<>();
  private final List<EmbeddedEngine> others = new ArrayList<>();

  private BenchCluster(Path dir, EmbeddedEngine leader) {
    this.dir = dir;
    this.leader = leader;
  }

  /// Where a write is when it is acknowledged.
  public enum Durability {
    DISK,
    PAGE_CACHE;

    Persistence persistence() {
      return switch (this) {
        case DISK -> new Persistence.DiskFirst();
        case PAGE_CACHE -> new Persistence.MemFirst(Duration.ofMillis(100));
      };
    }
  }

  /// A single node.
  public static BenchCluster single(BenchOptions options, Durability durability)
      throws IOException {
    return single(options, durability, UnaryOperator.identity());
  }

  /// A single node with a changed configuration.
  public static BenchCluster single(
      BenchOptions options, Durability durability, UnaryOperator<EngineConfig> change)
      throws IOException {
    Path dir = Files.createTempDirectory(options.dir(), "bench");
    EngineConfig config =
        change.apply(EngineConfig.of(dir.resolve("1")).withPersistence(durability.persistence()));
    BenchCluster benchCluster = new BenchCluster(dir, EmbeddedEngine.start(config));
    benchCluster.leader.waitReady(PATIENCE);
    return benchCluster;
  }

  /// Three nodes that communicate over loopback. The followers are processes of their own.
  public static BenchCluster three(BenchOptions options, Durability durability) throws IOException {
    Path dir = Files.createTempDirectory(options.dir(), "bench");
    String addresses =
        Stream.generate(TestPorts::address).limit(3).collect(Collectors.joining(","));
    List<ChildProcess> children = new ArrayList<>();
    List<EmbeddedEngine> others = new ArrayList<>();
    for (int id = 2; id <= 3; id++) {
      if (options.inJvm()) {
        others.add(
            EmbeddedEngine.start(config(id, addresses, dir, durability, options.election())));
      } else {
        children.add(NodeMain.start(id, addresses, dir, durability, options.election()));
      }
    }
    BenchCluster benchCluster =
        new BenchCluster(
            dir, EmbeddedEngine.start(config(1, addresses, dir, durability, options.election())));
    benchCluster.children.addAll(children);
    benchCluster.others.addAll(others);
    benchCluster.lead();
    return benchCluster;
  }

  /// Starts a JVM with the options that `bin/dengine` gives a server.
  public static ChildProcess startJvm(List<String> options, Class<?> main, String... arguments) {
    List<String> all = new ArrayList<>(options);
    all.add("-XX:+UseCompactObjectHeaders");
    return Launcher.java(all, main.getName(), arguments).inheritErrors().start();
  }

  static EngineConfig config(
      int id, String addresses, Path dir, Durability durability, Duration election) {
    List<MemberAddress> members = new ArrayList<>();
    for (String address : addresses.split(",", -1)) {
      members.add(MemberAddress.voter(members.size() + 1, address));
    }
    return EngineConfig.of(id, members, dir.resolve(Integer.toString(id)))
        .withClusterId(1)
        .withRaft(RaftOptions.DEFAULT.withTiming(election, election.dividedBy(4)))
        .withPersistence(durability.persistence());
  }

  /// Node 1.
  public EmbeddedEngine leader() {
    return leader;
  }

  public EmbeddedClient client() {
    return leader.client();
  }

  /// A side of a comparison. Each slot first waits until node 1 leads. CPU time is that of all
  /// nodes and the callers.
  public Comparison.Load load(ClosedLoop loop) {
    return time -> {
      lead();
      return Sample.of(loop, time, this::cpuTime);
    };
  }

  /// Like [#load], and also measures latency.
  public Comparison.Load timedLoad(ClosedLoop loop) {
    return time -> {
      lead();
      return Sample.timed(loop, time, this::cpuTime);
    };
  }

  private Duration cpuTime() {
    Duration own = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    return children.stream().map(ChildProcess::cpuTime).reduce(own, Duration::plus);
  }

  /// Waits until node 1 leads. Another leader is asked to transfer its leadership.
  private void lead() throws IOException {
    leader.waitReady(PATIENCE);
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!leader.isLeader()) {
      if (System.nanoTime() > end) {
        throw new IOException("node 1 does not become leader");
      }
      for (ChildProcess childProcess : children) {
        childProcess.send("yield");
        childProcess.awaitLine();
      }
      others.forEach(NodeMain::yieldTo1);
      leader.waitReady(PATIENCE);
    }
  }

  @Override
  public void close() throws IOException {
    leader.close();
    others.forEach(EmbeddedEngine::close);
    children.forEach(ChildProcess::close);
    PortableFiles.deleteTree(dir);
  }
}

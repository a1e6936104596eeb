package dengine.bench.baseline;

import dengine.api.Bytes;
import dengine.bench.cluster.BenchCluster;
import dengine.bench.cluster.ChildProcess;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.ClosedLoop;
import dengine.bench.measure.Payload;
import dengine.bench.measure.Side;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The baseline of three nodes: a log, replication to followers in processes of their own, and a
/// map. It has no elections, so it could not survive the loss of its leader.
public final class BareDataPath implements AutoCloseable {

  private final Path dir;
  private final BareLog log;
  private final BareLeader leader;
  private final List<SocketChannel> sockets = new ArrayList<>();
  private final List<ChildProcess> children = new ArrayList<>();

  private BareDataPath(BenchOptions options, int nodes, boolean sync) throws IOException {
    dir = Files.createTempDirectory(options.dir(), "bare");
    log = new BareLog(dir.resolve("1"), sync);
    for (int id = 2; id <= nodes; id++) {
      ChildProcess childProcess =
          ChildProcess.start(
              List.of("-Xmx2g"),
              BareFollowerMain.class,
              List.of(dir.resolve(Integer.toString(id)).toString(), Boolean.toString(sync)));
      children.add(childProcess);
      SocketChannel socket =
          SocketChannel.open(
              new InetSocketAddress(
                  InetAddress.getLoopbackAddress(), Integer.parseInt(childProcess.line())));
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      sockets.add(socket);
    }
    leader = new BareLeader(log, sockets);
    leader.start();
  }

  public static BareDataPath start(BenchOptions options, int nodes, boolean sync)
      throws IOException {
    return new BareDataPath(options, nodes, sync);
  }

  public Side.Load blockingWrites(BenchOptions options, int callers) {
    Bytes[] keys = Payload.keys(options.keys());
    ClosedLoop.Blocking put =
        key -> {
          BareRequest request = new BareRequest(keys[key], Payload.VALUE, null);
          leader.write(request);
          request.await();
        };
    return callers == 1
        ? ClosedLoop.platform(1, keys.length, put)
        : ClosedLoop.virtual(callers, keys.length, put);
  }

  public Side.Load asyncWrites(BenchOptions options, int inFlight) {
    Bytes[] keys = Payload.keys(options.keys());
    return ClosedLoop.async(
        inFlight,
        keys.length,
        (key, done) ->
            leader.write(new BareRequest(keys[key], Payload.VALUE, () -> done.accept(null, null))));
  }

  public Side.Load blockingReads(BenchOptions options, int callers) {
    Bytes[] keys = Payload.keys(options.keys());
    return ClosedLoop.virtual(
        callers,
        keys.length,
        key -> {
          BareRequest request = new BareRequest(keys[key], Bytes.EMPTY, null);
          leader.read(request);
          request.await();
          leader.get(keys[key]);
        });
  }

  public Side.Load asyncReads(BenchOptions options, int inFlight) {
    Bytes[] keys = Payload.keys(options.keys());
    return ClosedLoop.async(
        inFlight,
        keys.length,
        (key, done) ->
            leader.read(
                new BareRequest(
                    keys[key], Bytes.EMPTY, () -> done.accept(leader.get(keys[key]), null))));
  }

  /// Processor time that the followers' processes have used.
  public Duration followersCpu() {
    return children.stream().map(ChildProcess::cpu).reduce(Duration.ZERO, Duration::plus);
  }

  @Override
  public void close() throws IOException {
    leader.close();
    for (SocketChannel socket : sockets) {
      socket.close();
    }
    for (ChildProcess childProcess : children) {
      childProcess.close();
    }
    log.close();
    BenchCluster.delete(dir);
  }
}

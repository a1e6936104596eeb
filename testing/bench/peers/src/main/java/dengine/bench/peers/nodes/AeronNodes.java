package dengine.bench.peers.nodes;

import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.StringJoiner;
import java.util.concurrent.Semaphore;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.UnsafeBuffer;

/// Aeron Cluster with syncs of its log (level 1), over UDP, without snapshots. Each media driver
/// and each archive has one thread, as suits a machine with few cores.
///
/// Commands enter a cluster only through a client, so unlike on the other sides they and their
/// responses cross a socket. The main thread is that client.
final class AeronNodes implements Nodes {

  /// A member's ports: ingress, consensus, log, catch-up, archive.
  private static final int PORTS = 5;

  private static final int SYNC_DATA = 1;
  private static final String INGRESS = "aeron:udp?term-length=1m";
  private static final String LOCAL = "aeron:ipc?term-length=64k";

  private final List<Counter> counters = Counter.forEachNode();
  private final Queue<Response> pending = new ArrayDeque<>();
  private final UnsafeBuffer command = new UnsafeBuffer(new byte[Long.BYTES]);
  private final IdleStrategy idle = new BackoffIdleStrategy();
  private final AeronCluster client;

  AeronNodes(Path data, Path buffers) throws IOException {
    outlastSuspensions();
    List<Integer> ports = Loopback.freeUdpPorts(COUNT * PORTS);
    StringJoiner members = new StringJoiner("|");
    StringJoiner ingresses = new StringJoiner(",");
    for (int i = 0; i < COUNT; i++) {
      List<String> own =
          ports.subList(i * PORTS, (i + 1) * PORTS).stream().map(Loopback::address).toList();
      members.add(i + "," + String.join(",", own));
      ingresses.add(i + "=" + own.getFirst());
    }
    for (int i = 0; i < COUNT; i++) {
      int archivePort = ports.get((i + 1) * PORTS - 1);
      launch(i, members.toString(), archivePort, data.resolve("node-" + i), driver(buffers, i));
    }
    client =
        AeronCluster.connect(
            new AeronCluster.Context()
                .aeronDirectoryName(driver(buffers, 0))
                .ingressChannel(INGRESS)
                .ingressEndpoints(ingresses.toString())
                .egressChannel(udp(0))
                .messageTimeoutNs(SlotRunner.PATIENCE.toNanos())
                .egressListener((_, _, buffer, offset, _, _) -> responded(buffer.getLong(offset))));
  }

  /// Aeron's parts watch each other, and shut down permanently after some seconds of silence. With
  /// these timeouts they outlast the other sides' turns, and the first leader stays.
  private static void outlastSuspensions() {
    Duration timeout = Duration.ofDays(1);
    System.setProperty("aeron.driver.timeout", Long.toString(timeout.toMillis()));
    for (String name :
        List.of(
            "aeron.client.liveness.timeout",
            "aeron.image.liveness.timeout",
            "aeron.publication.connection.timeout",
            "aeron.archive.connect.timeout",
            "aeron.cluster.session.timeout",
            "aeron.cluster.leader.heartbeat.timeout")) {
      System.setProperty(name, timeout.toSeconds() + "s");
    }
    // Aeron wants these longer than the others.
    for (String name :
        List.of("aeron.publication.unblock.timeout", "aeron.cluster.startup.canvass.timeout")) {
      System.setProperty(name, 2 * timeout.toSeconds() + "s");
    }
  }

  private void launch(int id, String members, int archivePort, Path directory, String driver) {
    AeronArchive.Context archiveClient =
        new AeronArchive.Context()
            .aeronDirectoryName(driver)
            .lock(NoOpLock.INSTANCE)
            .controlRequestChannel(LOCAL)
            .controlResponseChannel(LOCAL);
    ClusteredMediaDriver.launch(
        new MediaDriver.Context().aeronDirectoryName(driver).threadingMode(ThreadingMode.SHARED),
        new Archive.Context()
            .aeronDirectoryName(driver)
            .archiveDir(directory.resolve("archive").toFile())
            .controlChannel(udp(archivePort))
            .localControlChannel(LOCAL)
            .replicationChannel(udp(0))
            .recordingEventsEnabled(false)
            .threadingMode(ArchiveThreadingMode.SHARED)
            .fileSyncLevel(SYNC_DATA)
            .catalogFileSyncLevel(SYNC_DATA),
        new ConsensusModule.Context()
            .clusterMemberId(id)
            .clusterMembers(members)
            .clusterDir(directory.resolve("cluster").toFile())
            .ingressChannel(INGRESS)
            .replicationChannel(udp(0))
            .fileSyncLevel(SYNC_DATA)
            .archiveContext(archiveClient.clone()));
    ClusteredServiceContainer.launch(
        new ClusteredServiceContainer.Context()
            .aeronDirectoryName(driver)
            .clusterDir(directory.resolve("cluster").toFile())
            .archiveContext(archiveClient.clone())
            .clusteredService(new AeronService(counters.get(id))));
  }

  private static String driver(Path buffers, int id) {
    return buffers.resolve("driver-" + id).toString();
  }

  private static String udp(int port) {
    return "aeron:udp?endpoint=" + Loopback.address(port);
  }

  /// The client follows the leader automatically while it polls.
  @Override
  public boolean findLeader() {
    client.pollEgress();
    return client.ingressPublication().isConnected();
  }

  @Override
  public void add(long amount, Response response) {
    command.putLong(0, amount);
    long result = client.offer(command, 0, Long.BYTES);
    if (AeronService.isTemporary(result)) {
      result = offerPatiently();
    }
    if (result < 0) {
      response.failed("the offer returned " + result);
    } else {
      pending.add(response);
    }
  }

  private long offerPatiently() {
    long start = System.nanoTime();
    long result;
    idle.reset();
    do {
      idle.idle(client.pollEgress());
      result = client.offer(command, 0, Long.BYTES);
    } while (AeronService.isTemporary(result) && !SlotRunner.hasPassed(SlotRunner.PATIENCE, start));
    return result;
  }

  /// Responses arrive in the order of the commands.
  private void responded(long value) {
    pending.remove().succeeded(value);
  }

  /// Responses arrive only while the client polls for them.
  @Override
  public boolean acquire(Semaphore permits, Duration patience) {
    long start = System.nanoTime();
    while (!permits.tryAcquire()) {
      if (SlotRunner.hasPassed(patience, start)) {
        return false;
      }
      idle.idle(client.pollEgress());
    }
    return true;
  }

  @Override
  public List<Counter> counters() {
    return counters;
  }
}

package dengine.chaos;

import dengine.chaos.cluster.ProcessCluster;
import dengine.chaos.cluster.TestClient;
import dengine.chaos.machine.LoopDisk;
import dengine.chaos.workload.SetWorkload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;

/// Tests power loss of a whole cluster. Every acknowledged write must survive, and no write may
/// appear that was rejected or never attempted.
///
/// Each node has a file system of its own on a loop device. While clients write, all nodes are
/// frozen, so that no message travels any more, neither between them nor to clients. What is on
/// their platters is kept ([LoopDisk] says what that means), the processes are killed, and started
/// again on what was kept. So every acknowledgement that a client ever sees was sent before the
/// cut, and each node's disk is as it was at one point in time after its last message. Some cuts
/// come a moment after such a start, during recovery and election.
///
/// The next cut goes on from there. With `--expect-loss yes` the nodes acknowledge before they sync
/// (`MemFirst`), and the run passes only if cuts lose acknowledged writes: it proves that the check
/// can fail.
@Command(
    name = "power-cut",
    description = "Power cuts of the whole cluster, whose disks are loop devices.")
final class PowerCutCommand implements Callable<Integer> {

  /// With the default of 50 ms, a few cuts in a row may find everything synced.
  private static final String ACKNOWLEDGE_BEFORE_SYNC =
      """

      [raft.persistence]
      strategy = "MemFirst"
      flush_interval = "2s"
      """;

  /// Cuts shall also come while snapshots are written and the log is compacted.
  private static final String SMALL_SNAPSHOTS =
      """

      [raft.snapshot]
      max_log_entries_before_snapshot = 100
      retained_log_entries = 20
      """;

  private static final long DISK_BYTES = 1L << 30;
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int CLIENTS = 16;
  private static final int EXTRA_CUTS = 6;
  private static final int WRITES_BEFORE_CUT = 200;
  private static final int MAX_LOAD_MILLIS = 1_500;
  private static final int MAX_MILLIS_INTO_START = 4_000;

  /// One cut in this many is followed by another one during the start.
  private static final int SECOND_CUT_EVERY = 4;

  @Option(names = "--cuts", paramLabel = "N", description = "How often the power is cut.")
  int cuts = 20;

  @Option(
      names = "--seed",
      paramLabel = "N",
      showDefaultValue = Help.Visibility.NEVER,
      description = "Decides when the power is cut. Default: a new one, which is printed.")
  long seed = System.nanoTime();

  @Option(
      names = "--expect-loss",
      paramLabel = "yes|no",
      arity = "1",
      showDefaultValue = Help.Visibility.NEVER,
      description =
          "Whether nodes acknowledge before they sync, and the run passes only if writes get lost. "
              + "Default: no.")
  ChaosMain.YesNo expectLoss = ChaosMain.YesNo.NO;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<String> whyNot = LoopDisk.whyNot();
    if (whyNot.isPresent()) {
      System.out.println("SKIPPED power-cut: " + whyNot.get());
      return ChaosMain.SKIPPED;
    }
    ProcessCluster.Setup setup = ProcessCluster.Setup.fromProperties();
    System.out.println("power cut: seed " + seed + ", data and logs in " + setup.directory());
    String strategy = expectLoss.isYes() ? ACKNOWLEDGE_BEFORE_SYNC : "";
    List<LoopDisk> disks = new ArrayList<>();
    try {
      for (int node = 1; node <= setup.size(); node++) {
        disks.add(LoopDisk.create(setup.directory().resolve("node-" + node), DISK_BYTES));
      }
      try (ProcessCluster cluster =
          ProcessCluster.start(setup.withSettings(setup.settings() + SMALL_SNAPSHOTS + strategy))) {
        new Run(cluster, disks).run();
      }
    } finally {
      disks.forEach(LoopDisk::close);
    }
    System.out.println("PASSED");
    return 0;
  }

  private final class Run {
    private final ProcessCluster cluster;
    private final List<LoopDisk> disks;
    private final SetWorkload writes = new SetWorkload();
    private final Random random = new Random(seed);
    private int done;
    private int duringStarts;
    private int lost;
    private int checksWithLoss;

    Run(ProcessCluster cluster, List<LoopDisk> disks) {
      this.cluster = cluster;
      this.disks = disks;
    }

    void run() throws IOException, InterruptedException {
      cluster.awaitServing(PATIENCE);
      try (SetWorkload.Clients _ = writes.startClients(cluster, CLIENTS);
          TestClient reader = cluster.connect()) {
        while (done < cuts || stillAwaitsLoss()) {
          writes.awaitAcknowledged(WRITES_BEFORE_CUT, PATIENCE);
          TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_LOAD_MILLIS));
          cutPower();
          if (random.nextInt(SECOND_CUT_EVERY) == 0 && done < cuts) {
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_MILLIS_INTO_START));
            cutPower();
            duringStarts++;
          }
          cluster.awaitServing(PATIENCE);
          check(reader);
        }
      }
      // If a majority has lost committed entries, a node that still has them stops.
      List<String> failures = expectLoss.isYes() ? List.of() : cluster.failures();
      for (int node : expectLoss.isYes() ? List.<Integer>of() : cluster.nodes()) {
        try (TestClient client = cluster.connect(node)) {
          writes.awaitEverythingOn(client, PATIENCE);
        }
      }
      System.out.printf(
          "%d power cuts of the whole cluster, %d of them during a start; %d writes tried, %d"
              + " acknowledged and there, %d acknowledged and lost (in %d checks)%n",
          done, duringStarts, writes.attempted(), writes.acknowledged(), lost, checksWithLoss);
      if (!failures.isEmpty()) {
        throw new IllegalStateException("not by a power cut: " + failures);
      }
      if (expectLoss.isYes() && lost == 0) {
        throw new IllegalStateException("nothing was lost although nothing was synced");
      }
    }

    /// A cut right after a sync loses nothing, so a few cuts may not be enough.
    private boolean stillAwaitsLoss() {
      return expectLoss.isYes() && lost == 0 && done < cuts + EXTRA_CUTS;
    }

    private void cutPower() throws IOException {
      cluster.freezeAll();
      for (LoopDisk disk : disks) {
        disk.losePower();
      }
      cluster.nodes().forEach(cluster::kill);
      for (LoopDisk disk : disks) {
        disk.restorePower();
      }
      cluster.nodes().forEach(cluster::start);
      done++;
    }

    private void check(TestClient reader) {
      SetWorkload.Comparison found = writes.compare(reader, PATIENCE);
      int missing = found.missing().cardinality();
      System.out.printf(
          "after cut %d: %d acknowledged writes, %d missing%n", done, found.checked(), missing);
      if (expectLoss.isYes()) {
        writes.giveUp(found.missing());
        lost += missing;
        checksWithLoss += missing == 0 ? 0 : 1;
        found = new SetWorkload.Comparison(found.checked(), new BitSet(), found.unexpected());
      }
      found.requireClean();
    }
  }
}

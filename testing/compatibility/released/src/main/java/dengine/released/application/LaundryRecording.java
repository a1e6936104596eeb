package dengine.released.application;

import dengine.embedded.EmbeddedEngine;
import dengine.fixtures.process.Launcher;
import dengine.machine.Service;
import dengine.released.application.Laundry.Wash;
import dengine.released.application.Laundry.Washed;
import dengine.released.support.Facts;
import dengine.released.support.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Fills the single node of a [Laundry]. Only the main thread uses it.
final class LaundryRecording {

  /// Stays paused and unused after the restore.
  private static final Service<Laundry, Washed> SHED = Laundry.branch("shed");

  private final String address;
  private final LaundryCluster cluster;
  private final Nodes<EmbeddedEngine> nodes;

  LaundryRecording(List<Nodes.Member> members) {
    address = members.getFirst().address();
    cluster = new LaundryCluster(members);
    nodes = cluster.nodes;
  }

  /// Leaves a node that was restored once, with a snapshot and a log after it.
  Facts fill() throws IOException {
    cluster.setDate(Laundry.DESCALING_DAY.minusDays(3));
    cluster.deploy(SHED);
    nodes.get(0).service(SHED).submit(new Wash("apron"));
    cluster.laundry().submit(new Wash("shirt"));
    createDeadLetter();
    for (int key = 0; key < LaundryCluster.SMALL_KEYS; key++) {
      cluster.print("small-" + key, 1);
    }
    restore();

    cluster.enableBackups();
    cluster.deploy();
    cluster.laundry().resume();
    cluster.laundry().submit(new Wash("sheet"));
    replaceWithCopy();
    cluster.deploy(LaundryCluster.KIOSK);
    cluster.awaitBackup(); // which takes the snapshot

    nodes.get(0).service(LaundryCluster.KIOSK).submit(new Wash("cap"));
    packKeys();
    cluster.setDate(Laundry.DESCALING_DAY);
    nodes.await("the daily job to fail", () -> cluster.describe().getFailedTimers() == 1);
    cluster.laundry().submit(new Wash("stained sock"));
    consume();
    nodes.await("the second failure", () -> cluster.hasConsumedAllBut(2));
    cluster.reportStoredState();
    return cluster.facts;
  }

  /// Writes `backup.snap`.
  Facts backUp() throws IOException {
    cluster.setDate(Laundry.DESCALING_DAY);
    cluster.deploy(LaundryCluster.KIOSK);
    nodes.backUp();
    return cluster.facts;
  }

  /// An operator's retries count as attempts, so this does not take three days.
  private void createDeadLetter() {
    cluster.laundry().submit(new Wash("stained coat"));
    consume();
    nodes.await("the first failure", () -> cluster.hasConsumedAllBut(1));
    nodes.await(
        "a dead letter",
        () -> {
          var failed = cluster.operator.failedEvents("laundry").getFirst();
          if (!failed.getDead()) {
            cluster.operator.retryEvent("laundry", failed);
          }
          return failed.getDead();
        });
  }

  private void consume() {
    cluster
        .laundry()
        .consumeUnordered(
            "delivery",
            2,
            (event, _) -> {
              if (event.value().item().startsWith("stained")) {
                throw new IOException("an injected failure");
              }
            });
  }

  private void restore() throws IOException {
    nodes.backUp();
    nodes.stopAll();
    Files.move(Path.of("node-1"), Path.of("before-restore"));
    new Workspace(Path.of(""))
        .dengine("snapshot restore backup.snap --dir node-1 --members 1=" + address)
        .run()
        .requireSuccess();
  }

  /// A copy chooses a random id for its backups, which is stored only in `BACKUP_ID`.
  private void replaceWithCopy() throws IOException {
    nodes.stopAll();
    Files.move(Path.of("node-1"), Path.of("original"));
    Files.move(Path.of(LaundryCluster.BACKUPS), Path.of("backups-of-original"));
    Launcher.program("cp", "-a", "original", "node-1").run().requireSuccess();
  }

  /// Packs all small keys and the first large one. The others are then old enough to be packed.
  private void packKeys() {
    for (int key = 0; key < LaundryCluster.LARGE_KEYS; key++) {
      cluster.print("large-" + key, LaundryCluster.LARGE_RESULT);
    }
    nodes.clock.nanosAhead.addAndGet(Duration.ofMinutes(6).toNanos());
    cluster.awaitPacked("large-0");
  }
}

package dengine.released.application;

import dengine.embedded.EmbeddedEngine;
import dengine.released.application.Laundry.Wash;
import dengine.released.support.Facts;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.Properties;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Opens what a [LaundryRecording] has stored, and continues from it. Only the main thread uses it.
final class LaundryCheck {

  private static final LocalDate TODAY = Laundry.DESCALING_DAY.plusDays(2);

  private final LaundryCluster cluster;
  private final Nodes<EmbeddedEngine> nodes;
  private final Facts facts;

  LaundryCheck(List<Nodes.Member> members) {
    cluster = new LaundryCluster(members);
    nodes = cluster.nodes;
    facts = cluster.facts;
  }

  Facts check() throws IOException {
    cluster.setDate(TODAY);
    if (nodes.size() > 1) {
      nodes.set("cluster.cluster_id", restoredClusterId());
    }
    if (Files.exists(Path.of("node-1/BACKUP_ID"))) {
      startOriginalDirectory();
    } else {
      cluster.deploy(LaundryCluster.KIOSK);
    }
    cluster.reportStoredState();
    facts.put("the unused service is paused", nodes.callers().describe("shed").getPaused());
    facts.put("the laundry was paused", cluster.describe().getPaused());
    cluster.laundry().resume();

    // Without its stored age, a key would have to wait for five minutes.
    cluster.print("new", LaundryCluster.LARGE_RESULT);
    cluster.awaitPacked("large-1");

    cluster.isJammed.set(false);
    cluster.operator.retryTimer("laundry", "descale");
    nodes.await("the daily jobs", () -> cluster.diary().contains("cleaned on " + TODAY));
    // The diary is in the order of the ids, so a new line that is not last has too low an id.
    cluster.laundry().submit(new Wash("scarf"));
    facts.put("the diary after the jobs", cluster.diary());
    consume();
    nodes.awaitEqualDigests();
    return facts;
  }

  /// The members of a restore by release 0.8.0 have this id in their settings.
  private static String restoredClusterId() throws IOException {
    Properties identity = new Properties();
    identity.load(new StringReader(Files.readString(Path.of("node-1/IDENTITY"))));
    return identity.getProperty("cluster");
  }

  /// Unpacking has changed the inode in `BACKUP_ID`, so this corrects it. The release adds a
  /// service, which starts only if `SCHEMAS` lists the one that it lacks as unused.
  private void startOriginalDirectory() throws IOException {
    Path file = Path.of("node-1/BACKUP_ID");
    String inode =
        " %016x ".formatted((Long) Files.getAttribute(Path.of("node-1/LOCK"), "unix:ino"));
    Files.writeString(file, Files.readString(file).replaceFirst(" \\w+ ", inode));
    cluster.enableBackups();
    cluster.deploy(LaundryCluster.KIOSK, Laundry.branch("dryer"));
    facts.put("the name of a backup ends with", cluster.awaitBackup());
    facts.put(
        "events of a service that was added after the restore",
        cluster.events(nodes.get(0).service(LaundryCluster.KIOSK), 0));
  }

  private void consume() {
    Queue<String> delivered = new ConcurrentLinkedQueue<>();
    nodes.forEach(
        node ->
            node.service(cluster.release)
                .consumeUnordered(
                    "delivery", 2, (event, _) -> delivered.add(event.value().item())));
    nodes.await("the retry", () -> cluster.hasConsumedAllBut(1));
    facts.put("deliveries without an operator", delivered.stream().distinct().sorted().toList());
    delivered.clear();
    cluster.operator.retryEvent("laundry", cluster.operator.failedEvents("laundry").getFirst());
    nodes.await("the dead letter", () -> cluster.hasConsumedAllBut(0));
    facts.put("deliveries after retry-event", delivered.stream().distinct().toList());
  }
}

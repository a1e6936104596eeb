package dengine.tables;

import static dengine.tables.Site.put;
import static dengine.tables.TablesCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.QuotaExceededException;
import dengine.embedded.EmbeddedEngine;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.DropResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DropsTest {
  @TempDir Path directory;

  private static void drop(EmbeddedEngine node, String table) {
    var request = DropRequest.newBuilder().setService("site");
    var unused =
        Site.editor(node)
            .drop(
                (table.isEmpty() ? request.setWholeService(true) : request.setTable(table)).build(),
                PATIENCE)
            .join();
  }

  /// The leader learns the releases of its members a moment after it is ready.
  private static void dropSoon(EmbeddedEngine node, String table) {
    await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> drop(node, table));
  }

  @Test
  void aRemovedTableIsDroppedFromAFullClusterAndNeedsNoDeclarationAfterwards() {
    try (var cluster = new TablesCluster(directory, 1).set("limits.max_data_size", "2MiB")) {
      var site = cluster.startAll(Site.FIRST).node(1).service(Site.FIRST);
      site.submit(new Site.Register("ada", "a@x"));
      assertThatThrownBy(
              () -> LongStream.range(0, 99).forEach(n -> site.submit(new Site.Fill(n * 1000))))
          .isInstanceOf(QuotaExceededException.class);
      cluster
          .set("limits.max_data_size", "1MiB")
          .startAll(Site.LATER.removed(Site.Later.class, "sessions"));

      dropSoon(cluster.node(1), "sessions");

      assertThatThrownBy(() -> drop(cluster.node(1), "users"))
          .hasMessageContaining("node 1 still has it");
      assertThatThrownBy(() -> drop(cluster.node(1), "visits"))
          .hasMessageContaining("still has it");
      assertThatThrownBy(() -> drop(cluster.node(1), "")).hasMessageContaining("still has it");
      await()
          .atMost(PATIENCE)
          .until(() -> !Site.stored(cluster.node(1)).toString().contains("sessions"));
      assertThat(Site.change(cluster.startAll(Site.LATER).node(1), put("bob", "b@x", 1)).getAdded())
          .isOne();
      long users = cluster.node(1).service(Site.LATER).read(later -> later.users().size());
      assertThat(users).isEqualTo(2);
    }
  }

  record Other(Table<Long, Boolean> users) {}

  @Test
  @Tag("medium")
  void aServiceIsDroppedOnlyWhenNoMemberMayUseItAndItsNameIsFreeAfterwards() {
    try (var cluster = new TablesCluster(directory, 3).startAll(Site.FIRST)) {
      cluster.leader().service(Site.FIRST).submit(new Site.Register("ada", "a@x"));
      cluster.leader().service(Site.FIRST).submit(new Site.Fill(0));
      cluster.stop(3);
      cluster.start(1);
      cluster.start(2);
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> drop(cluster.follower(), ""))
                      .hasMessageContaining("node 3"));
      cluster.start(3).waitReady(PATIENCE);

      dropSoon(cluster.follower(), "");

      for (int id = 1; id <= 3; id++) {
        EmbeddedEngine node = cluster.node(id);
        await().atMost(PATIENCE).until(() -> Site.host(node).storedServices().isEmpty());
        assertThat(Site.stored(node)).map(row -> row.charAt(0)).containsExactly('h', 's');
      }
      var other =
          Service.transactional("site", Other.class)
              .action(Site.Fill.class, (site, fill, context) -> site.users().put(1L, true));
      cluster.startAll(other).leader().service(other).submit(new Site.Fill(0));
      long rows = cluster.leader().service(other).read(site -> site.users().size());
      assertThat(rows).isOne();
    }
  }

  record Both(Table<Long, Long> a, Table<Long, Long> b) {}

  record Renamed(Table<Long, Long> a) {}

  @Test
  @Tag("medium")
  void aRepeatedDropSparesTheTableThatInheritsTheName() {
    try (var cluster = new TablesCluster(directory, 1)) {
      for (Service<?, ?> release :
          List.of(
              Service.transactional("site", Both.class),
              Service.transactional("site", Renamed.class)
                  .removed(Renamed.class, "a")
                  .renamed(Renamed.class, "b", "a"))) {
        cluster.startAll(release);
        await()
            .atMost(PATIENCE)
            .ignoreExceptions()
            .until(() -> !Site.change(cluster.node(1)).hasFault());
      }
      HostNode host = Site.host(cluster.startAll().node(1));
      var request = DropRequest.newBuilder().setService("site").setTable("a").setDryRun(true);
      DropResponse checked =
          await()
              .atMost(PATIENCE)
              .ignoreExceptions()
              .until(
                  () -> Site.editor(cluster.node(1)).drop(request.build(), PATIENCE).join(),
                  it -> true);
      assertThatThrownBy(() -> drop(cluster.node(1), "a")).hasMessageContaining("stored_table");
      request.setStoredTable(checked.getStoredTable()).setDryRun(false);

      for (int attempt = 0; attempt < 2; attempt++) {
        assertThat(
                Site.editor(cluster.node(1))
                    .drop(request.build(), PATIENCE)
                    .join()
                    .getStoredTable())
            .isEqualTo("b");
        await().atMost(PATIENCE).until(() -> !host.schemaOf("site").hasUnfinishedDrop());
      }

      assertThat(host.schemaOf("site").elements()).map(it -> it.table()).containsOnly("a");
    }
  }
}

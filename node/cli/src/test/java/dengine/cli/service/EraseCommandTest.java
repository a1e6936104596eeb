package dengine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.service.Command;
import dengine.cli.context.ExitCode;
import dengine.client.GrpcClient;
import dengine.client.ReplicaClient;
import dengine.embedded.EmbeddedEngine;
import dengine.fixtures.Secret;
import dengine.machine.Service;
import dengine.machine.Table;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EraseCommandTest {
  private static final String TOOLS = "monitoring.data_tools";
  private static final Secret NAME = Secret.of(1);
  private static final Secret ADDRESS = Secret.of(2);
  private static final Secret KEPT = Secret.of(3);

  record Site(Table<String, String> users) {}

  record Register(String name, String address) implements Command<String> {}

  record Leave(String name) implements Command<Void> {}

  record Registered(String address) {}

  private final Service<Site, Registered> site =
      Service.transactional("site", Site.class, Registered.class)
          .command(
              Register.class,
              (state, it, context) -> {
                state.users.put(it.name, it.address);
                context.publish(new Registered(it.address));
                return it.address;
              })
          .action(Leave.class, (state, it, _) -> state.users.remove(it.name));

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  @Tag("medium")
  void aDeletedUserIsErasedFromEveryMemberUnderLoad(String store) {
    try (var nodes =
            new ShopNodes(
                directory,
                3,
                site,
                TOOLS,
                "true",
                "storage.state_machine",
                store,
                "storage.history.enable",
                "true");
        var client = GrpcClient.builder(nodes.endpoints()).deadline(ShopNodes.LONG).connect()) {
      registerAndDelete(nodes);
      AtomicBoolean done = new AtomicBoolean();
      AtomicLong writes = new AtomicLong();
      var load =
          CompletableFuture.runAsync(
              () -> {
                do {
                  client.put("counter", "n" + writes.incrementAndGet());
                  nodes
                      .engines
                      .get(2)
                      .service(site)
                      .submit(new Register("bob", "b"), ShopNodes.LONG);
                } while (!done.get());
              },
              Thread.ofVirtual()::start);

      int code = nodes.run("erase", "--accept-data-loss");
      done.set(true);
      load.join();

      assertThat(code).as(nodes.shell.out + nodes.shell.err).isZero();
      nodes.output("snapshot", "save", directory.resolve("backup.snap").toString());
      assertThat(NAME.filesIn(directory)).isEmpty();
      assertThat(ADDRESS.filesIn(directory)).isEmpty();
      assertThat(KEPT.filesIn(directory)).contains("/backup.snap");
      List.of(1, 2, 3).forEach(id -> nodes.deploy(id, site));
      assertThat(client.get("counter").orElseThrow().version()).isEqualTo(writes.get());
    }
  }

  @Test
  @Tag("medium")
  void aMemberThatWasDownIsReportedAndErasedByTheNextRun() {
    try (var nodes =
        new ShopNodes(directory, 3, site, TOOLS, "true", "storage.state_machine", "rocksdb")) {
      registerAndDelete(nodes);
      nodes.engines.remove(3).close();

      assertThat(nodes.run("erase", "--accept-data-loss"))
          .as(nodes.shell.err)
          .isEqualTo(ExitCode.NEGATIVE);

      assertThat(nodes.shell.out).containsPattern("node 3 +remains +not erased: unreachable");
      assertThat(ADDRESS.filesIn(directory)).isNotEmpty().allMatch(it -> it.startsWith("/node-3"));
      nodes.deploy(3, site);
      assertThat(nodes.run("erase", "--accept-data-loss")).as(nodes.shell.out).isZero();
      assertThat(NAME.filesIn(directory)).isEmpty();
      assertThat(ADDRESS.filesIn(directory)).isEmpty();
    }
  }

  @Tag("medium")
  @Test
  void erasingNeedsAConfirmationAndReportsTheAuditLog() {
    Path audit = directory.resolve("audit.log");
    try (var nodes =
        new ShopNodes(directory, 1, site, TOOLS, "true", "security.audit_file", audit.toString())) {
      registerAndDelete(nodes);
      assertThat(nodes.run("erase")).isEqualTo(ExitCode.USAGE);
      assertThat(ADDRESS.filesIn(directory)).isNotEmpty();

      nodes.shell.input = Bytes.of("erase\n").unsafeArray();
      assertThat(nodes.run("erase")).isEqualTo(ExitCode.NEGATIVE);

      assertThat(nodes.shell.out).containsPattern("node 1 +erased").contains(audit.toString());
      assertThat(ADDRESS.filesIn(directory)).isEmpty();
      assertThat(nodes.output("erase", "--accept-data-loss", "--accept-copies", "-o", "value"))
          .startsWith("complete");
    }
    assertThat(audit).content().contains("Erasure/Purge", "Erasure/EraseFiles");
  }

  @Test
  void erasingIsOffByDefault() {
    try (var nodes = new ShopNodes(directory, 1, site)) {
      assertThat(nodes.run("erase", "--accept-data-loss")).isEqualTo(ExitCode.REJECTED);

      assertThat(nodes.shell.err).contains(TOOLS);
    }
  }

  /// Leaves the user in rows, keys, results, events, the log and the snapshots of every member.
  private void registerAndDelete(ShopNodes nodes) {
    try (var remote = ReplicaClient.connect(nodes.endpoints())) {
      remote.submit(new Register("eve", KEPT.text()), ShopNodes.LONG);
      remote.submit(new Register("z" + NAME.text(), ADDRESS.text()), ShopNodes.LONG);
    }
    var keys = nodes.engines.get(1).client().viaLeader().withDeadline(ShopNodes.LONG);
    keys.put("overwritten", ADDRESS.text());
    long written = keys.put("/" + NAME.text(), ADDRESS.text());
    for (EmbeddedEngine engine : nodes.engines.values()) {
      engine.node().awaitApplied(written, ShopNodes.LONG);
      engine.node().snapshot().join();
      assertThat(ADDRESS.filesIn(engine.config().dataDir()))
          .anyMatch(file -> file.startsWith("/log-"))
          .anyMatch(file -> file.startsWith("/part-"));
    }
    nodes.engines.get(1).service(site).submit(new Leave("z" + NAME.text()), ShopNodes.LONG);
    keys.put("overwritten", "new");
    keys.delete("/" + NAME.text());
  }
}

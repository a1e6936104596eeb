package dengine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.cli.Shell;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.machine.Table;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Lists and exports what is stored, with and without the application.
@Timeout(240)
final class StoredServicesTest {
  @TempDir Path directory;

  record Fill(int rows, String text) implements Command<Void> {}

  record One(Table<Long, String> sessions, Table<Long, String> orders, Cell<String> motto) {}

  record Renamed(Table<Long, String> visits, Table<Long, String> orders, Cell<String> motto) {}

  record Two(Table<Long, String> sales, Cell<String> motto) {}

  private static final Service<One, Void> ONE =
      Service.transactional("shop", One.class)
          .action(
              Fill.class,
              (shop, fill, _) -> {
                for (int i = 0; i < fill.rows; i++) {
                  shop.sessions.put(shop.sessions.size(), fill.text);
                }
                shop.orders.put(1L, fill.text);
                shop.motto.set(fill.text);
              });

  private static final Service<Two, Void> TWO =
      Service.transactional("shop", Two.class)
          .action(Fill.class, (shop, fill, _) -> shop.sales.put(1L, fill.text))
          .renamed(Two.class, "orders", "sales")
          .removed(Two.class, "sessions");

  private static void fill(ShopNodes nodes, int rows, String text) {
    nodes.engines.get(1).service(ONE).submit(new Fill(rows, text), ShopNodes.LONG);
  }

  @Test
  @Tag("medium")
  void aRemovedTableAndARetiredServiceAreShownAndRead() {
    try (var nodes = new ShopNodes(directory, 1, ONE)) {
      fill(nodes, 2, "tea");
      assertThat(nodes.output("service", "list")).doesNotContain("no member");

      nodes.deploy(1, TWO);
      ShopNodes.eventually(
          () ->
              assertThat(nodes.output("status"))
                  .contains("the removed table sessions takes 248 B."));
      assertThat(nodes.output("service", "list"))
          .containsOnlyOnce("no member")
          .contains("rows: 2, size: 248 B, used by no");
      nodes.engines.get(1).service(TWO).submit(new Fill(1, "milk"), ShopNodes.LONG);
      String exported = nodes.output("service", "export", "shop");
      assertThat(nodes.shell.err).contains("--include-removed): sessions");
      assertThat(nodes.output("service", "export", "shop", "--include-removed")).hasLineCount(4);
      assertThat(nodes.output("service", "export", "shop", "sessions")).hasLineCount(2);
      assertThat(nodes.output("service", "list", "-o", "value").lines()).containsExactly("shop");
      assertThat(nodes.output("service", "list", "-o", "json"))
          .containsOnlyOnce("sessions")
          .contains("\"removed_tables\":[{\"name\":\"sessions\"");
      assertThat(exported.lines())
          .hasSize(2)
          .startsWith("{\"table\":\"sales\",\"key\":1,\"value\":\"milk\"}");

      nodes.retire(1);
      ShopNodes.eventually(() -> assertThat(nodes.output("status")).contains("no member uses it"));
      assertThat(nodes.output("service", "export", "shop")).isEqualTo(exported);
      assertThat(nodes.output("service", "list", "-o", "value")).isEmpty();
      assertThat(nodes.output("service", "list", "-o", "json").strip()).isEqualTo("[]");
      assertThat(nodes.output("service", "list")).contains("shop", "used by no member");
      assertThat(nodes.output("service", "list", "--all", "-o", "json"))
          .contains("\"name\":\"shop\"");
      assertThat(nodes.output("service", "rows", "shop", "sessions", "1")).contains("tea");
      assertThat(nodes.call(1, "/ui/rows?service=shop&table=sales", null)).contains("milk");
      assertThat(nodes.run("service", "export", "shoe")).isEqualTo(3);
      assertThat(nodes.shell.err).contains("[shop]");
      assertThat(nodes.shell.out).isEmpty();
    }
  }

  @Test
  @Tag("medium")
  void timersAndConsumersOfARetiredServiceAreListed() {
    try (var nodes = new ShopNodes(directory, 1)) {
      nodes.engines.get(1).service(nodes.service).consume("mail", _ -> {});
      nodes.output("service", "submit", "shop", "Remind", "{\"id\":\"call\"}");
      ShopNodes.eventually(
          () -> assertThat(nodes.output("service", "consumers", "shop")).contains("mail"));

      nodes.retire(1);

      ShopNodes.eventually(
          () -> assertThat(nodes.output("service", "timers", "shop")).contains("call"));
      assertThat(nodes.output("service", "consumers", "shop")).contains("mail");
      assertThat(nodes.run("service", "cancel-timer", "shop", "call")).isEqualTo(3);
      assertThat(nodes.shell.err).contains("only a node that runs the service");
    }
  }

  @Test
  void statusAndTheExportOfKeysNameTheServicesWithoutTheTools() {
    try (var nodes = new ShopNodes(directory, 1, "monitoring.service_tools", "false")) {
      assertThat(nodes.output("export")).isEmpty();
      assertThat(nodes.shell.err).contains("these services: shop.");
      assertThat(nodes.output("status", "-o", "json"))
          .contains("\"services\":[{\"name\":\"shop\",\"bytes\":null");
    }
  }

  @Test
  void verifyingABackupShowsTheRowsOfItsServices() {
    String file = directory.resolve("backup").toString();
    try (var nodes = new ShopNodes(directory, 1, ONE)) {
      fill(nodes, 3, "tea");
      nodes.output("snapshot", "save", file);
    }
    Shell shell = new Shell();

    assertThat(shell.run("snapshot", "verify", file)).as(shell.err).isZero();
    assertThat(shell.out).containsPattern("keys +0\nservices +shop \\(rows: 5\\)\nverdict +ok");
    assertThat(shell.run("snapshot", "verify", file, "-o", "json")).isZero();
    assertThat(shell.out).contains("\"keys\":0,\"services\":[{\"name\":\"shop\",\"rows\":5}]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  @Tag("medium")
  void aBackupIsReadLikeItsCluster(String store) throws IOException {
    String file = directory.resolve("backup").toString();
    String exported;
    try (var nodes = new ShopNodes(directory, 1, ONE, "storage.state_machine", store)) {
      fill(nodes, 2500, "tea");
      nodes.output("put", "a", "key");
      assertThat(nodes.output("service", "list")).contains("size: about 302.7 KiB");
      ShopNodes.eventually(
          () -> assertThat(nodes.output("service", "list")).contains("size: 302.7 KiB"));
      exported = nodes.output("service", "export", "shop");
      nodes.output("snapshot", "save", file);
    }
    Shell shell = new Shell();

    assertThat(shell.run("service", "export", "shop", "--backup", file)).as(shell.err).isZero();
    assertThat(shell.out).isEqualTo(exported).hasLineCount(2502);
    assertThat(shell.run("service", "list", "--backup", file)).isZero();
    assertThat(shell.out).contains("rows: 2500, size: 302.7 KiB").containsPattern("motto +rows: 1");
    assertThat(shell.run("service", "export", "shop", "order", "--backup", file)).isEqualTo(3);

    byte[] bytes = Files.readAllBytes(Path.of(file));
    bytes[bytes.length - 500] ^= 1;
    shell.input = bytes;
    assertThat(shell.run("service", "export", "shop", "--backup", "-")).isEqualTo(74);
    assertThat(shell.out).isEmpty();
  }

  /// Exports more than the network buffers, and runs a task before the first rows are printed.
  private static String exportAround(
      ShopNodes nodes, int exitCode, boolean consistent, Runnable task) {
    var out =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            if (size() == 0 && length > 0) {
              task.run();
            }
            super.write(bytes, from, length);
          }
        };
    int code =
        nodes.shell.runInto(
            out,
            "service",
            "export",
            "shop",
            "-e",
            nodes.endpoints(),
            "-t30s",
            "--allow-inconsistent=" + !consistent);
    assertThat(code).as(nodes.shell.err).isEqualTo(exitCode);
    return out.toString(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  @Tag("medium")
  void anExportIgnoresLaterWritesAndShowsThatItBrokeOff(String store) {
    try (var nodes = new ShopNodes(directory, 1, ONE, "storage.state_machine", store)) {
      for (int i = 0; i < 10; i++) {
        fill(nodes, 20, "x".repeat(100_000));
      }

      String whole = exportAround(nodes, 0, true, () -> fill(nodes, 1, "later"));
      String broken = exportAround(nodes, 5, true, () -> nodes.deploy(1, ONE));
      assertThat(nodes.shell.err).contains("--allow-inconsistent");
      String resumed = exportAround(nodes, 0, false, () -> nodes.deploy(1, ONE));

      assertThat(nodes.shell.err).contains("not consistent").doesNotContain("at revision");
      assertThat(resumed.equals(exportAround(nodes, 0, true, () -> {})))
          .as("the same rows")
          .isTrue();

      assertThat(whole.lines().map(line -> line.endsWith("x\"}"))).hasSize(202).containsOnly(true);
      assertThat(broken.substring(broken.length() - 50)).contains("x\" THE EXPORT BROKE OFF");

      var next =
          Service.transactional("shop", Renamed.class)
              .renamed(Renamed.class, "sessions", "visits")
              .action(Fill.class, (shop, fill, _) -> shop.motto.set(fill.text));
      Runnable rename =
          () -> {
            nodes.deploy(1, next);
            nodes.engines.get(1).service(next).submit(new Fill(1, "milk"), ShopNodes.LONG);
          };
      var _ = exportAround(nodes, 3, false, rename);
      assertThat(nodes.shell.err).contains("a table was renamed");
    }
  }

  @Test
  @Tag("medium")
  void statusShowsAPauseToEveryUserButTablesOnlyWithPermission() throws IOException {
    String password = "a long password";
    String file = Files.writeString(directory.resolve("password"), password).toString();
    try (var nodes = new ShopNodes(directory, 1, ONE, "monitoring.data_tools", "true")) {
      fill(nodes, 2, "tea");
      nodes.output("service", "pause", "shop");
      nodes.deploy(1, TWO);
      ShopNodes.eventually(() -> assertThat(nodes.output("status")).contains("table sessions"));
      var auth = nodes.engines.get(1).admin().auth();
      auth.addUser("root", password.toCharArray());
      auth.addUser("eve", password.toCharArray());
      auth.grant("root", "admin");
      auth.enable();

      assertThat(nodes.output("status", "--user", "root", "--password-file", file))
          .contains("table sessions");
      assertThat(nodes.output("status", "--user", "eve", "--password-file", file))
          .contains("size not shown", "paused")
          .doesNotContain("sessions");
    }
  }
}

package dengine.cli.service;

import static dengine.cli.service.ShopNodes.LONG;
import static dengine.cli.service.ShopNodes.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dengine.api.InvalidRequestException;
import dengine.api.PermissionDeniedException;
import dengine.api.QuotaExceededException;
import dengine.api.service.ChangePage;
import dengine.api.service.ChangedRow;
import dengine.api.service.Command;
import dengine.api.service.ServiceClient;
import dengine.client.ReplicaClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineMetrics;
import dengine.kv.rows.RowBatch;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.StoredRows;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.assertj.core.api.Condition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Mirrors of a single node. The life simulation has several nodes, and their faults.
@Tag("medium")
@Timeout(300)
final class MirrorTest {
  record Write(long from, long to, String text) implements Command<Void> {}

  record Remove(long key) implements Command<Void> {}

  record Note(String text, int group) {}

  record First(Table<Long, Note> notes, Cell<String> title) {}

  record Added(Table<Long, Note> notes, Cell<String> title, Table<Long, String> tags) {}

  record Renamed(Table<Long, Note> memos, Cell<String> title) {}

  private static final String KILOBYTE = "x".repeat(1000);

  private static final Service<First, Void> PLAIN =
      Service.transactional("book", First.class)
          .index(TableIndex.on("notes", "group"))
          .action(
              Write.class,
              (book, it, _) ->
                  LongStream.range(it.from, it.to)
                      .forEach(key -> book.notes.put(key, new Note(it.text, 1))))
          .action(Remove.class, (book, it, _) -> book.notes.remove(it.key))
          .timeLimit(LONG);

  private static final Service<First, Void> MIRRORED = PLAIN.mirrored();

  @TempDir Path directory;
  private Post post;
  private EmbeddedEngine engine;
  private ServiceClient<Void> book;
  private final Copy copy = new Copy();

  private final class Copy {
    final Map<String, String> rows = new TreeMap<>();
    final List<String> restarts = new ArrayList<>();
    String position = "";
    long revision;

    ChangePage step(String... tables) {
      ChangePage page = book.changes(position, tables);
      if (page.startOver().isPresent()) {
        rows.clear();
        restarts.addAll(position.isEmpty() ? List.of() : List.of(page.startOver().get()));
      }
      for (ChangedRow row : page.rows()) {
        rows.compute(row.table() + " " + row.key(), (_, _) -> row.value().orElse(null));
      }
      position = page.position();
      revision = page.revision();
      return page;
    }

    void catchUp() {
      Map<String, String> expected = export();
      for (int pages = 0; !step().isConsistent() || !rows.equals(expected); pages++) {
        assertThat(pages).as("pages until the copy equals the export").isLessThan(20);
      }
    }
  }

  @BeforeEach
  void createPost() {
    post = new Post(directory);
  }

  @AfterEach
  void stop() {
    if (engine != null) {
      engine.close();
      engine = null;
    }
  }

  private void start(String data, Service<?, Void> release, String... settings) {
    stop();
    var config = post.config(data);
    for (int i = 0; i < settings.length; i += 2) {
      config = config.set(settings[i], settings[i + 1]);
    }
    engine = EmbeddedEngine.builder(config.build()).service(release).start();
    engine.waitReady(LONG);
    book = engine.service(release);
  }

  private String output(String... command) {
    assertThat(post.run(command)).as(post.shell.err).isZero();
    return post.shell.out;
  }

  private Map<String, String> export() {
    Map<String, String> rows = new TreeMap<>();
    for (String line : output("service", "export", "book").lines().toList()) {
      JsonObject row = JsonParser.parseString(line).getAsJsonObject();
      rows.put(row.get("table").getAsString() + " " + row.get("key"), row.get("value").toString());
    }
    return rows;
  }

  private List<byte[]> records() {
    List<byte[]> records = new ArrayList<>();
    try (StoredRows rows = new StoredRows("book").open(engine.store().rows())) {
      byte[] kind = Keys.of(RowBatch.CHANGES);
      rows.forEach(kind, Keys.endOf(kind), (_, value) -> records.add(value));
    }
    return records;
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aFirstCopyOutlastsTheKeptChangesAndARestart(String store) {
    var small = PLAIN.mirrored(40_000);
    start("data", small, "storage.state_machine", store);
    book.submit(new Write(0, 2000, KILOBYTE));
    book.submit(new Write(2000, 4000, KILOBYTE));

    long pages = 0;
    for (; !copy.step().isConsistent(); pages++) {
      book.submit(new Write(pages, pages + 10, pages + KILOBYTE));
      book.submit(new Write(3990 - pages, 4000, pages + KILOBYTE));
      book.submit(new Remove(1000 * pages + 20));
      if (pages == 1) {
        start("data", small, "storage.state_machine", store);
      }
    }

    assertThat(pages).isGreaterThan(2);
    assertThat(copy.rows).isEqualTo(export());
    assertThat(copy.restarts).isEmpty();
  }

  @Test
  void aPageWithAPartOfALargeCommandIsNotConsistent() {
    start("data", MIRRORED);
    copy.step();
    book.submit(new Write(0, 2500, KILOBYTE));
    book.submit(new Remove(7));

    assertThat(copy.step().isConsistent()).isFalse();
    assertThat(copy.step().isConsistent()).isTrue();
    assertThat(copy.rows).hasSize(2500);
    assertThat(copy.step().rows()).singleElement().matches(row -> row.value().isEmpty());
  }

  @Test
  void aMirrorThatFallsBehindStartsOverAndTheChangesStayWithinTheirLimit() {
    start("data", PLAIN.mirrored(10_000));
    copy.step();

    LongStream.range(0, 30).forEach(key -> book.submit(new Write(key, key + 1, KILOBYTE)));
    copy.catchUp();

    assertThat(copy.restarts).singleElement().asString().contains("too far behind");
    assertThat(records()).hasSizeBetween(5, 12);
  }

  @Test
  void aMirroredServiceHoldsAsMuchDataAndIsMirroredWhenFullAndPaused() {
    long without = fill("plain", PLAIN);
    long with = fill("mirrored", MIRRORED);
    output("service", "pause", "book");
    copy.catchUp();
    book.submit(new Remove(3));
    copy.catchUp();

    assertThat(with).isGreaterThan(without * 97 / 100);
  }

  private long fill(String data, Service<First, Void> release) {
    start(data, release, "limits.max_data_size", "2MB");
    for (long rows = 0; ; rows += 10) {
      try {
        book.submit(new Write(rows, rows + 10, KILOBYTE));
      } catch (QuotaExceededException full) {
        return rows;
      }
    }
  }

  @Test
  void aServiceKeepsChangesOnlyWhileItsReleaseDeclaresThat() {
    start("data", PLAIN);
    book.submit(new Write(0, 5, "a"));
    assertThat(records()).isEmpty();
    assertThatThrownBy(copy::step).hasMessageContaining("mirrored()");
    start("data", MIRRORED);
    book.submit(new Write(5, 6, "b"));
    copy.catchUp();

    start("data", PLAIN);
    book.submit(new Remove(1));
    assertThatThrownBy(copy::step).isInstanceOf(InvalidRequestException.class);
    eventually(() -> assertThat(records()).isEmpty());
    start("data", MIRRORED);
    copy.catchUp();

    assertThat(copy.restarts).hasSize(1);
  }

  @Test
  void aNewTableContinuesTheCopyButARemovalARenameAndAConversionRestartIt() {
    start("data", MIRRORED);
    book.submit(new Write(0, 3, "a"));
    copy.catchUp();

    start("data", Service.transactional("book", Added.class).mirrored());
    output("service", "put", "book", "tags", "1", "\"new\"");
    output("service", "put", "book", "title", "null", "\"Notes\"");
    copy.catchUp();
    assertThat(copy.restarts).isEmpty();

    var renamed =
        Service.transactional("book", Renamed.class)
            .renamed(Renamed.class, "notes", "memos")
            .removed(Renamed.class, "tags")
            .mirrored();
    start("data", renamed);
    output("service", "put", "book", "title", "null", "\"Memos\"");
    copy.catchUp();
    assertThat(copy.rows).containsOnlyKeys("memos 0", "memos 1", "memos 2", "title null");

    start("data", renamed.converted("memos", Note.class, note -> note));
    eventually(() -> assertThat(copy.step().rows().getFirst().conversions()).hasValue(0));
    assertThat(copy.restarts).hasSize(2);
  }

  @Test
  void aNodeWithoutTheApplicationRecordsEditsAndReportsADrop() {
    start("data", MIRRORED);
    book.submit(new Write(0, 3, "a"));
    copy.catchUp();
    stop();
    engine = EmbeddedEngine.builder(post.config("data").build()).start();

    try (var remote =
        ReplicaClient.builder(post.address).service("book").deadline(LONG).connect()) {
      book = remote;
      output("service", "delete", "book", "notes", "1");
      copy.catchUp();
      assertThat(copy.restarts).isEmpty();

      output("service", "drop", "book", "--whole-service", "--accept-data-loss");
      assertThatThrownBy(copy::step).hasMessageContaining("dropped");
      eventually(() -> assertThat(records()).isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--bump-revision=1", "--bump-revision=0"})
  void neitherAPositionNorARevisionOutlastsARestore(String option) {
    start("data", MIRRORED);
    book.submit(new Write(0, 3, "kept"));
    post.backUp();
    LongStream.range(10, 30).forEach(key -> book.submit(new Write(key, key + 1, "lost")));
    copy.catchUp();
    stop();

    assertThat(post.restore("restored", option)).as(post.shell.err).isZero();
    start("restored", MIRRORED);
    LongStream.range(30, 70).forEach(key -> book.submit(new Write(key, key + 1, "new")));

    assertThat(book.changes(String.valueOf(copy.revision)).startOver()).isPresent();
    copy.catchUp();
    book.submit(new Remove(0));
    copy.catchUp();
    assertThat(copy.restarts).hasSize(1);
  }

  @Test
  void anErasureHidesOldValuesFromEveryPositionAndLetsACurrentMirrorContinue() {
    start("data", MIRRORED);
    String before = copy.step().position();
    book.submit(new Write(0, 2, "secret"));
    book.submit(new Write(0, 1, "public"));
    book.submit(new Remove(1));
    copy.catchUp();
    assertThat(book.changes(before).toString()).contains("secret");

    output("erase", "--accept-data-loss");
    book.submit(new Write(5, 6, "later"));
    copy.catchUp();

    assertThat(book.changes(before).startOver()).isPresent();
    assertThat(records())
        .noneMatch(it -> new String(it, StandardCharsets.UTF_8).contains("secret"));
    assertThat(copy.restarts).isEmpty();
  }

  @Test
  void aRemoteMirrorNeedsThePermissionForEachOfItsTables() {
    start("data", MIRRORED);
    book.submit(new Write(0, 2, "a"));
    output("role", "put", "reader", "--read", "dengine:service/book/tables/notes");
    var auth = engine.admin().auth();
    char[] password = "a long password".toCharArray();
    Stream.of("root", "ada").forEach(user -> auth.addUser(user, password));
    auth.grant("root", "admin");
    auth.grant("ada", "reader");
    auth.enable();

    try (var ada =
        ReplicaClient.builder(post.address).user("ada", password).deadline(LONG).connect()) {
      ChangePage page = ada.changes("", "notes");
      assertThat(page.rows()).hasSize(2);
      assertThat(book.changes(page.position()).startOver()).isPresent();
      assertThatThrownBy(() -> ada.changes(""))
          .isInstanceOf(PermissionDeniedException.class)
          .hasMessageContaining("book/tables/*");
      assertThatThrownBy(() -> ada.changes("", "title")).hasMessageContaining("tables/title");
      assertThatThrownBy(() -> ada.changes("12-x", "notes")).hasMessageContaining("malformed");
      assertThatThrownBy(() -> ada.changes(null)).hasMessageContaining("pass \"\" to begin");
      assertThatThrownBy(() -> book.changes(null)).hasMessageContaining("pass \"\" to begin");
    }
  }

  @Test
  void theAuditLogHasEachStartReaderAndFailureButNotEachPage() throws IOException {
    Path audit = directory.resolve("audit");
    start("data", MIRRORED, "security.audit_file", audit.toString());

    try (var remote = ReplicaClient.builder(post.address).deadline(LONG).connect()) {
      book.submit(new Write(0, 1, "a"));
      String position = remote.changes("").position();
      for (int page = 0; page < 20; page++) {
        book.submit(new Write(0, 1, "a" + page));
        position = remote.changes(position).position();
      }
      var _ = remote.changes(position, "notes");
      for (int twice = 0; twice < 2; twice++) {
        var _ = remote.changes("", "title");
        assertThatThrownBy(() -> remote.changes("x")).hasMessageContaining("malformed");
      }
    }

    var lines = Files.readAllLines(audit).stream().filter(it -> it.contains("/ReadChanges"));
    assertThat(lines.toList())
        .hasSizeBetween(7, 12)
        .satisfiesOnlyOnce(it -> assertThat(it).contains("notes"))
        .haveExactly(2, new Condition<>(it -> it.contains("title"), "a start"))
        .haveExactly(2, new Condition<>(it -> !it.endsWith("result=ok"), "a failure"));
  }

  @Test
  void theCommandContinuesAnExportAndPrintsImports() throws IOException {
    start("data", MIRRORED);
    book.submit(new Write(0, 2, "a"));
    export();
    String revision = post.shell.err.strip().replaceAll(".* ", "");
    Path file = directory.resolve("rows.jsonl");
    Files.writeString(
        file, "{\"table\":\"notes\",\"key\":9,\"value\":{\"text\":\"b\",\"group\":2}}");
    output("service", "import", "book", file.toString());
    book.submit(new Remove(0));

    assertThat(follow("--after", revision))
        .containsExactly(
            "{R,T,S,'table':'notes','key':9,'value':{'text':'b','group':2}}",
            "{R,T,S,'table':'notes','key':0,'deleted':true}",
            "{R,S,P}");
    assertThat(follow("--after", "999999")).startsWith("{R,S,'start_over':true}").hasSize(4);
    assertThat(post.shell.err).contains("starting over");
    assertThat(post.run("service", "export", "book", "--after", "1")).isNotZero();
    assertThat(post.shell.err).contains("--after needs --follow");
  }

  @Test
  void theCommandSaysWhichMistakeWasMade() {
    start("data", PLAIN);
    book.submit(new Write(0, 1, "a"));

    assertThat(refusal("book", "--follow")).contains("is not mirrored", "mirrored()");
    assertThat(refusal("boko", "--follow")).contains("service list").doesNotContain("mirrored");
    assertThat(refusal("book", "notes", "--follow", "--csv", "notes.csv")).contains("--csv");
    start("data", MIRRORED, "monitoring.service_tools", "false", "monitoring.data_tools", "false");
    assertThat(refusal("book", "--follow")).contains("monitoring.service_tools");
  }

  private String refusal(String... arguments) {
    var command = Stream.concat(Stream.of("service", "export"), Stream.of(arguments));
    assertThat(post.run(command.toArray(String[]::new))).isNotZero();
    return post.shell.err;
  }

  @Test
  void aPositionWithAnotherRevisionIsNotContinued() {
    start("data", MIRRORED);
    book.submit(new Write(0, 1, KILOBYTE));
    ChangePage first = book.changes("");
    book.submit(new Write(1, 2, KILOBYTE));
    long next = book.changes(first.position()).revision();

    String mistyped = first.position().replaceFirst("\\d+", Long.toString(next));

    assertThat(book.changes(mistyped).startOver().orElseThrow()).contains("mistyped");
  }

  @Test
  void theMetricsShowRowsRestartsAndTheLatestLag() {
    start("data", MIRRORED);
    var registry = new SimpleMeterRegistry();
    new EngineMetrics(engine).bindTo(registry);
    var rows = registry.get("dengine.service.mirror.rows").functionCounter();
    var restarts = registry.get("dengine.service.mirror.restarts").functionCounter();
    var lag = registry.get("dengine.service.mirror.lag").gauge();

    copy.step();
    book.submit(new Write(0, 3, KILOBYTE));
    copy.step();
    assertThat(rows.count()).isEqualTo(3);
    assertThat(restarts.count()).as("a first copy is no restart").isZero();
    assertThat(lag.value()).isBetween(3000.0, 4000.0);

    assertThat(book.changes("999999").startOver().orElseThrow()).contains("mistyped");
    assertThat(rows.count()).isEqualTo(6);
    assertThat(restarts.count()).isEqualTo(1);
    assertThat(lag.value()).isZero();
  }

  /// Returns the first page, with letters for the fields that vary.
  private List<String> follow(String option, String value) {
    var pipe =
        new ByteArrayOutputStream() {
          @Override
          public void flush() throws IOException {
            if (size() > 0) {
              throw new IOException("the reader has ended");
            }
          }
        };
    post.shell.runInto(
        pipe,
        "service",
        "export",
        "book",
        "--follow",
        option,
        value,
        "-e",
        post.address,
        "--timeout",
        "60s");
    return post.shell
        .out
        .replace('"', '\'')
        .replaceAll("'revision':\\d+", "R")
        .replaceAll("'time':'20[^']+Z'", "T")
        .replace("'service':'book'", "S")
        .replaceAll("'position':'[^']+'", "P")
        .lines()
        .toList();
  }
}

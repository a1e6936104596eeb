package dengine.cli.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonSyntaxException;
import dengine.api.Client;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Lists of keys that do not fit into one response.
@Tag("medium")
final class LongScanTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final List<String> KEYS =
      IntStream.range(0, 21_000).mapToObj("/k/%05d"::formatted).toList();

  @TempDir Path directory;
  private final Shell shell = new Shell();
  private StandaloneEngine server;
  private Client client;

  private void serve(boolean withHistory, List<String> keys, String value) {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.toString())
                .set("cluster.listen_address", "127.0.0.1:0")
                .set("storage.history.enable", String.valueOf(withHistory))
                .build());
    server.engine().waitReady(LONG);
    client = server.engine().client().withDeadline(LONG);
    keys.stream()
        .map(key -> Operation.put(key, value))
        .gather(Gatherers.windowFixed(value.length() > 10_000 ? 1 : 100))
        .forEach(puts -> client.commit(Transaction.of(puts.toArray(Operation[]::new))));
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_ENDPOINTS", server.address());
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private List<String> scan(String options) {
    assertThat(shell.run(("scan -t1m " + options).split(" "))).as(shell.err).isZero();
    return shell.out.lines().toList();
  }

  /// Makes a change once the command has begun to print.
  private int scanDuring(Runnable change, String options) {
    var out =
        new ByteArrayOutputStream() {
          private boolean isDone;

          @Override
          public void flush() {
            if (!isDone) {
              isDone = true;
              change.run();
            }
          }
        };
    return shell.runInto(out, ("scan -ojson " + options).split(" "));
  }

  private JsonObject json() {
    return JsonParser.parseString(shell.out).getAsJsonObject();
  }

  private List<String> keysInJson() {
    return json().getAsJsonArray("entries").asList().stream()
        .map(entry -> entry.getAsJsonObject().get("key").getAsString())
        .toList();
  }

  @Test
  void everyOrderAndFormatHasAllKeys() {
    serve(true, KEYS, "v");

    for (String options : List.of("/k/", "--end=/l", "--order=mod", "--from=/j -peventual")) {
      assertThat(scan("--keys -ovalue " + options)).as(options).isEqualTo(KEYS);
      assertThat(shell.err).isEmpty();
    }
    assertThat(scan("--keys -ovalue --reverse")).isEqualTo(KEYS.reversed());
    assertThat(scan("-ojson")).hasSize(1);
    assertThat(keysInJson()).isEqualTo(KEYS);
    assertThat(json().keySet()).containsExactly("revision", "entries");
    List<String> table = scan("/k/");
    assertThat(table).hasSize(KEYS.size() + 1).filteredOn(it -> it.startsWith("KEY")).hasSize(1);
    assertThat(table.getLast()).hasSameSizeAs(table.get(1));
  }

  @Test
  void aLimitMaySpanPagesAndSaysWhetherKeysRemain() {
    serve(true, KEYS, "v");

    scan("-ojson --limit=20000");
    assertThat(keysInJson()).isEqualTo(KEYS.subList(0, 20_000));
    assertThat(json().get("next").getAsString()).isEqualTo("/k/20000");

    assertThat(scan("-ovalue --limit=21000")).hasSize(21_000);
    assertThat(shell.err).isEmpty();
    assertThat(scan("-ovalue --limit=10001 --reverse")).hasSize(10_001);
    assertThat(shell.err).contains("showing 10001 of 21000 keys");
  }

  @Test
  void writesDuringAScanDoNotAppear() {
    serve(true, KEYS, "v");
    long revision = client.put(KEYS.getFirst(), "v");

    assertThat(scanDuring(() -> client.delete(KEYS.getLast()), "/k/ -t1m")).isZero();

    assertThat(keysInJson()).isEqualTo(KEYS);
    assertThat(scan("--keys -ovalue --revision=" + revision)).isEqualTo(KEYS);
  }

  @Test
  void withoutHistoryAScanFailsOnlyIfItsRemainingKeysHaveChanged() {
    serve(false, KEYS, "v");

    assertThat(scanDuring(() -> client.put("/other", "v"), "/k/ -t1m")).as(shell.err).isZero();
    assertThat(keysInJson()).isEqualTo(KEYS);

    assertThat(scanDuring(() -> client.delete("/k/20999"), "/k/ -t1m")).isEqualTo(3);
    assertThat(shell.err).contains("the list is incomplete", "storage.history.enable");
    assertThatThrownBy(this::json).isInstanceOf(JsonSyntaxException.class);
    assertThat(scanDuring(() -> client.delete("/k/12000"), "/k/ -t1m -l15000")).isEqualTo(3);
  }

  @Test
  void aScanFailsIfItsNodeStops() {
    serve(true, KEYS, "v");

    assertThat(scanDuring(server::close, "/k/ -t3s")).isEqualTo(5);

    assertThatThrownBy(this::json).isInstanceOf(JsonSyntaxException.class);
  }

  @Test
  void largeValuesArePagedOrRejectedButNeverLeftOut() {
    serve(true, KEYS.subList(0, 60), "v".repeat(1 << 20));

    assertThat(scan("-ovalue /k/0000")).hasSize(10);
    assertThat(scanLength("--reverse")).isEqualTo(60L * ((1 << 20) + 1));
    assertThat(shell.run("scan", "--order=mod", "-t1m")).isEqualTo(3);
    assertThat(shell.err).contains("leave out --order");
    assertThat(scan("--order=mod --keys -ovalue")).hasSize(60);

    shell.input = "then\nget /k/ --prefix\n".getBytes(StandardCharsets.UTF_8);
    assertThat(shell.run("txn", "-ovalue", "-t1m")).isEqualTo(74);
    assertThat(shell.err).contains("ran its success part", "dengine scan");
  }

  @Test
  void theEntriesOfALogAreListedToItsEnd() {
    serve(true, KEYS.subList(0, 20), "v".repeat(1 << 20));
    long last = KEYS.stream().limit(110).mapToLong(key -> client.put(key, "")).max().orElseThrow();
    server.close();

    assertThat(shell.run("log", "inspect", directory.toString(), "--entries=1", "-ovalue"))
        .isZero();

    assertThat(shell.out.lines().map(Long::valueOf))
        .startsWith(LongStream.rangeClosed(1, last).boxed().toArray(Long[]::new));
  }

  private long scanLength(String option) {
    var out =
        new ByteArrayOutputStream() {
          long length;

          @Override
          public synchronized void write(byte[] bytes, int offset, int count) {
            length += count;
          }
        };
    assertThat(shell.runInto(out, "scan", "-ovalue", "-t1m", option)).as(shell.err).isZero();
    return out.length;
  }
}

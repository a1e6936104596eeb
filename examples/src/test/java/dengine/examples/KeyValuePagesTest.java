package dengine.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.api.RejectedException;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.kv.VersionHistory;
import dengine.recipes.KeptLease;
import dengine.testkit.junit.DengineCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the manual's examples of keys, errors, consistency, leases and history. [ExamplesTest]
/// checks that the pages show this code.
@DengineCluster(nodes = 1)
final class KeyValuePagesTest {

  private interface Work {
    void run();

    default void stop() {}
  }

  @Test
  void keyIsWrittenReadAndDeleted(Client client) {
    long revision = client.put("/config/rate", "100");
    KeyValue rate = client.get("/config/rate").orElseThrow();
    client.delete("/config/rate");

    assertThat(revision).isPositive();
    assertThat(rate.text()).isEqualTo("100");
    assertThat(client.get("/config/rate")).isEmpty();
  }

  @Test
  void compareAndSwapFailsOnAStaleValue(Client client) {
    boolean created = client.putIfAbsent("/owner", "ada").succeeded(); // true
    boolean replaced = client.replace("/owner", "ada", "bob").succeeded(); // true
    boolean stale = client.replace("/owner", "ada", "eve").succeeded(); // false: the value is bob

    assertThat(List.of(created, replaced, stale)).containsExactly(true, true, false);
    assertThat(client.get("/owner").map(KeyValue::text)).contains("bob");
  }

  @Test
  void rangeQueryReturnsTheLatestTenKeys(Client client) {
    for (int job = 1; job <= 12; job++) {
      client.put("/jobs/" + job, String.valueOf(job));
    }

    RangeQuery latest =
        RangeQuery.of(KeyRange.prefix("/jobs/")).orderBy(Order.MOD_REVISION).reversed().limit(10);
    RangeResult found = client.query(latest);

    assertThat(values(found)).containsExactly("12", "11", "10", "9", "8", "7", "6", "5", "4", "3");
  }

  @Test
  void rejectedWriteIsDistinguishedFromSuccess(Client client) {
    assertThat(markPaid(client, "")).isEqualTo("not written");
    assertThat(markPaid(client, "/orders/1")).isEqualTo("written");
    assertThat(client.get("/orders/1").map(KeyValue::text)).contains("paid");
  }

  private static String markPaid(Client client, String key) {
    try {
      client.withDeadline(Duration.ofSeconds(10)).put(key, "paid");
      return "written";
    } catch (RejectedException e) {
      return "not written"; // safe to retry
    } catch (OutcomeUnknownException e) {
      return "unknown"; // may have been written, or may still be
    }
  }

  @Test
  void everyReadPolicySeesTheWrite(Client client) {
    long revision = client.put("mode", "active");
    Optional<KeyValue> latest = client.get("mode"); // linearizable
    Optional<KeyValue> leased = client.get("mode", ReadPolicy.LEASE);
    Optional<KeyValue> local = client.atLeast(revision).get("mode", ReadPolicy.EVENTUAL);

    assertThat(latest.map(KeyValue::text)).contains("active");
    assertThat(leased.map(KeyValue::text)).contains("active");
    assertThat(local.map(KeyValue::text)).contains("active");
  }

  @Test
  void keyReportsItsRemainingTimeToLive(Client client) {
    client.put("/session/17", "alive", Duration.ofSeconds(30));

    Duration left = client.timeLeft("/session/17").orElseThrow();
    assertThat(left).isBetween(Duration.ofSeconds(1), Duration.ofSeconds(31));
  }

  @Test
  void closingALeaseDeletesItsKeys(Client client) {
    RangeQuery workers = RangeQuery.of(KeyRange.prefix("/workers/"));
    Work work = () -> assertThat(values(client.query(workers))).containsExactly("busy", "8080");

    try (KeptLease alive = KeptLease.begin(client, Duration.ofSeconds(10))) {
      client.put("/workers/7", "busy", alive.timeToLive());
      client.put("/workers/7/port", "8080", alive.timeToLive());
      alive.onLost(work::stop);
      work.run();
    } // closing the lease deletes both keys

    assertThat(values(client.query(workers))).isEmpty();
  }

  @Test
  void pastRevisionIsReadableUntilCompacted(@TempDir Path directory) {
    EngineConfig config = EngineConfig.of(directory).withHistory(VersionHistory.Bounds.DEFAULT);
    try (EmbeddedEngine engine = EmbeddedEngine.start(config)) {
      engine.waitReady(Duration.ofSeconds(30));
      Client client = engine.client();

      long first = client.put("/config/rate", "100");
      long second = client.put("/config/rate", "200");
      RangeQuery query = RangeQuery.of(KeyRange.prefix("/config/"));
      RangeResult past = client.query(query.at(first)); // the rate is 100
      client.compact(second); // older revisions can no longer be read

      assertThat(values(past)).containsExactly("100");
      RangeQuery compacted = query.at(first);
      assertThatThrownBy(() -> client.query(compacted)).isInstanceOf(CompactedException.class);
    }
  }

  private static List<String> values(RangeResult result) {
    return result.entries().stream().map(entry -> entry.value().text()).toList();
  }
}

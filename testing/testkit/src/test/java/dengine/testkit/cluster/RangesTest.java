package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.api.PermissionDeniedException;
import dengine.api.RangeQuery;
import dengine.api.Role;
import dengine.api.TimeToLive;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.client.GrpcClient;
import dengine.kv.VersionHistory;
import dengine.kv.access.Caller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Calls about ranges and remaining times, embedded and over the network alike.
@Timeout(120)
final class RangesTest {

  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir Path directory;

  private void withEachClient(Consumer<Client> test) {
    try (Cluster cluster =
            Cluster.of(1)
                .withPorts()
                .config(c -> c.withHistory(VersionHistory.Bounds.DEFAULT))
                .start(directory);
        Client remote = GrpcClient.connect(cluster.endpoints())) {
      for (Client client : List.of(cluster.engine(cluster.awaitLeader()).client(), remote)) {
        test.accept(client.withDeadline(Cluster.PATIENCE));
      }
    }
  }

  private static long putAll(Client client, String... keys) {
    Map<Bytes, Bytes> values = new TreeMap<>();
    Stream.of(keys).forEach(key -> values.put(Bytes.of(key), Bytes.of("v")));
    return client.putAll(values);
  }

  @Test
  void aWatchOfARangeHasItsKeysAndNoOthers() {
    withEachClient(
        client -> {
          KeyRange keys = KeyRange.of("kb", "kd");
          try (Watch current = client.watchRange(keys)) {
            long revision = putAll(client, "a", "ka", "kb", "kc/1", "kd", "z");

            assertThat(client.deleteRange(KeyRange.prefix("k"))).isEqualTo(4);

            assertThat(next(current, 4)).containsExactly("kb", "kc/1", "kb", "kc/1");
            try (Watch past =
                client.watchRange(
                    KeyRange.from(Bytes.of("kd")), WatchOptions.DEFAULT.from(revision))) {
              assertThat(next(past, 3)).containsExactly("kd", "z", "kd");
            }
          }
        });
  }

  private static List<String> next(Watch watch, int changes) {
    List<String> keys = new ArrayList<>();
    while (keys.size() < changes) {
      if (watch.next() instanceof WatchEvent.Change change) {
        keys.add(change.key().text());
      }
    }
    return keys;
  }

  @Test
  void aQueryIsContinuedAtItsRevision() {
    withEachClient(
        client -> {
          String longest = "b".repeat(4096);
          putAll(client, "a", longest, "c");
          RangeQuery up = RangeQuery.of(KeyRange.all()).limit(2);
          RangeQuery last = up.after(client.query(up)).orElseThrow();
          RangeQuery first = up.reversed().after(client.query(up.reversed())).orElseThrow();

          client.deleteRange(KeyRange.all());

          assertThat(client.query(last).entries()).map(Entry::key).containsExactly(Bytes.of("c"));
          assertThat(client.query(first).entries()).map(Entry::key).containsExactly(Bytes.of("a"));
          assertThat(last.after(client.query(last))).isEmpty();
        });
  }

  @Test
  void theTimeThatAKeyHasLeftRunsWhileNobodyWrites() {
    withEachClient(
        client -> {
          client.put("permanent", "v");
          client.put("leased", "v", TimeToLive.of(client.leases().grant(HOUR).id()));
          client.put("brief", "v", HOUR);

          Cluster.await("time", () -> client.timeLeft("brief").orElseThrow().compareTo(HOUR) < 0);

          assertThat(client.timeLeft("leased").orElseThrow()).isBetween(HOUR.dividedBy(2), HOUR);
          assertThat(client.timeLeft("permanent")).isEmpty();
          assertThat(client.timeLeft("missing")).isEmpty();
          assertThatThrownBy(() -> client.timeLeft("")).isInstanceOf(InvalidRequestException.class);
        });
  }

  @Test
  void rangesAndTimesTakeTheRightToRead() {
    try (Cluster cluster = Cluster.of(1).start(directory)) {
      var own = cluster.engine(cluster.awaitLeader()).client();
      Auth auth = own.authAs(Caller.NOBODY);
      auth.addUser("root", Optional.empty());
      auth.grant("root", Role.ADMIN);
      auth.addUser("ada", Optional.empty());
      auth.putRole(new Role("reader", List.of(Permission.prefix(Permission.Access.READ, "a/"))));
      auth.grant("ada", "reader");
      auth.enable();

      Client ada = own.as(new Caller("ada", own.rules().account("ada").orElseThrow().generation()));

      ada.watchRange(KeyRange.prefix("a/")).close();
      assertThat(ada.timeLeft("a/1")).isEmpty();
      assertThatThrownBy(() -> ada.watchRange(KeyRange.of("a/", "b")))
          .isInstanceOf(PermissionDeniedException.class);
      assertThatThrownBy(() -> ada.timeLeft("b")).isInstanceOf(PermissionDeniedException.class);
    }
  }
}

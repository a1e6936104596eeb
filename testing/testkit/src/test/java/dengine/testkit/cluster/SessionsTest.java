package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.api.InvalidRequestException;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.Swap;
import dengine.api.TimeToLive;
import dengine.api.WriteNumber;
import dengine.kv.access.Caller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests misuse of the sequence numbers that deduplicate writes.
@Timeout(60)
final class SessionsTest {

  @TempDir Path directory;

  @Test
  void aUserNeverGetsAnotherUsersResponse() {
    try (Cluster cluster = Cluster.of(1).start(directory)) {
      var client = cluster.engine(cluster.awaitLeader()).client();
      WriteNumber first = new WriteNumber(client.leases().grant(Duration.ofHours(1)).id(), 1, 0);
      AsyncClient ada = client.as(new Caller("ada", 1)).async().numbered(first);
      AsyncClient bob = client.as(new Caller("bob", 2)).async().numbered(first);

      long revision = bob.put("bob", "1").join();

      assertThatThrownBy(() -> ada.put("ada", "1").join())
          .hasCauseInstanceOf(NotFoundException.class);
      assertThat(bob.put("bob", "1").join()).isEqualTo(revision);
    }
  }

  @Test
  void aLeaseWithKeysIsListedAlthoughItNumbersWrites() {
    try (Cluster cluster = Cluster.of(1).start(directory)) {
      Client client = cluster.engine(cluster.awaitLeader()).client();
      long lease = client.leases().grant(Duration.ofHours(1)).id();
      client.put("k", "v", TimeToLive.of(lease));

      client.async().numbered(new WriteNumber(lease, 1, 0)).delete("other").join();

      assertThat(client.leases().list()).extracting(LeaseStatus::id).containsExactly(lease);
    }
  }

  @Test
  void reusingAWriteNumberForAnotherKindOfWriteIsRejected() {
    try (Cluster cluster = Cluster.of(1).start(directory)) {
      Client client = cluster.engine(cluster.awaitLeader()).client();
      long lease = client.leases().grant(Duration.ofHours(1)).id();
      AsyncClient once = client.async().numbered(new WriteNumber(lease, 1, 0));
      once.put("k", "v").join();

      CompletableFuture<Swap> other = once.putIfAbsent("k", "v");

      assertThatThrownBy(() -> other.get(20, TimeUnit.SECONDS))
          .hasCauseInstanceOf(InvalidRequestException.class);
    }
  }
}

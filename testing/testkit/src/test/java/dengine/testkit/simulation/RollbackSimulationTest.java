package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.Persistence;
import dengine.fixtures.TestSeed;
import dengine.raft.Entry;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Simulates the loss of an acknowledged write. Nodes 1 and 3 store it and are killed. Node 3 is
/// rolled back and forms a majority with node 2, and then node 1 returns.
final class RollbackSimulationTest {

  private static final int PAID = 42;
  private static final Persistence DISK_FIRST = new Persistence.DiskFirst();

  /// After one lost election, the new majority uses the same term again. After more, the returning
  /// node has the highest term, and would win an election.
  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "1, false", "1, true", "4, false", "4, true"})
  void theNodeWithTheWriteStopsAndKeepsIt(int lostElections, boolean snapshot) {
    assertKeepsTheWrite(rolledBack(DISK_FIRST, lostElections, snapshot));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void injectedBugThatForgetsWhatIsCommittedIsCaught(boolean snapshot) {
    AccountCluster cluster = rolledBack(DISK_FIRST, 0, snapshot);
    cluster.beforeStart = storage -> storage.meta().setCommitRecord(new byte[1]);

    assertThatThrownBy(() -> assertKeepsTheWrite(cluster)).hasMessageContaining("node 1 stops");
  }

  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "1, true"})
  void withMemFirstTheNodeFollowsTheMajority(int lostElections, boolean snapshot) {
    AccountCluster cluster =
        rolledBack(new Persistence.MemFirst(Duration.ofMillis(50)), lostElections, snapshot);

    cluster.machine(1).start();
    cluster.run(3000);
    cluster.deposit(1);

    cluster.await(() -> cluster.balance(1) == 2);
  }

  private static AccountCluster rolledBack(
      Persistence persistence, int lostElections, boolean snapshot) {
    var cluster = new AccountCluster(TestSeed.get(), persistence, false);
    cluster.machine(2).crash();
    cluster.machine(3).crash();
    cluster.machine(3).disk().swap(false);
    cluster.machine(3).start();
    cluster.run(2000);
    for (int i = 0; i < lostElections; i++) {
      cluster.elect(4 - cluster.awaitLeader());
    }
    cluster.deposit(PAID);
    cluster.run(50);
    cluster.machine(1).crash();
    cluster.machine(3).crash();
    cluster.machine(3).disk().swap(true);
    cluster.simulated.checker().forgetElections();
    cluster.run(100);
    cluster.machine(2).start();
    cluster.machine(3).start();
    cluster.deposit(1);
    if (snapshot) {
      cluster.compact();
      cluster.machine(2).crash();
      cluster.machine(3).crash();
      cluster.machine(2).start();
      cluster.machine(3).start();
      cluster.compact(); // a restart brings back entries whose file was not deleted
    }
    return cluster;
  }

  private static void assertKeepsTheWrite(AccountCluster cluster) {
    cluster.machine(1).start();
    cluster.machine(1).process().expectToStop();
    cluster.beforeStart =
        storage -> {
          long last = storage.log().recovered().log().lastIndex();
          assertThat(storage.log().read(1, last, Long.MAX_VALUE))
              .map(Entry::payload)
              .contains(new byte[] {PAID});
        };

    // The simulator restarts a node that has stopped, and reports that this fails.
    assertThatThrownBy(() -> cluster.run(5000), "node 1 stops")
        .hasMessageContaining("node 1 cannot open its disk")
        .rootCause()
        .hasMessageContainingAll("lacks the committed entries", "older copy", "keep its data");
    cluster.deposit(1);
  }
}

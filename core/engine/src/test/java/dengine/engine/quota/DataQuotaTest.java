package dengine.engine.quota;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.NodeException;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StateMachine.Batch;
import dengine.engine.spi.StateMachine.View;
import java.io.InputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class DataQuotaTest {

  private final Sized machine = new Sized();
  private final Set<Integer> voters = new HashSet<>(List.of(1, 2, 3));
  private final DataQuota quota = new DataQuota(1, machine, voters::contains);

  @Test
  void aRejectionNamesWhatAVoterThatIsBehindWillHaveToStore() {
    machine.capacity = new Capacity(300, 1000);
    quota.reported(2, new Capacity(80, 200));

    assertThat(quota.rejectionOf(new byte[1]))
        .isInstanceOfSatisfying(
            NodeException.QuotaExceeded.class,
            full -> assertThat(full.capacity()).isEqualTo(new Capacity(300, 200)));
  }

  @Test
  void onlyTheLimitOfAnAbsentPeerCounts() {
    Runnable disconnects = () -> quota.disconnected(2);
    Runnable fallsSilent =
        () -> IntStream.range(0, 101).forEach(i -> quota.reported(3, Capacity.UNLIMITED));
    for (Runnable failure : List.of(disconnects, fallsSilent)) {
      machine.capacity = new Capacity(0, 1000); // still replaying its log
      quota.reported(2, new Capacity(60, 100));
      machine.capacity = new Capacity(60, 1000);

      failure.run();

      assertThat(quota.rejectionOf(new byte[40])).isNull();
      assertThat(quota.rejectionOf(new byte[41])).isInstanceOf(NodeException.QuotaExceeded.class);
    }
  }

  @Test
  void theLeadersOwnLimitCounts() {
    machine.capacity = new Capacity(90, 100);

    assertThat(quota.rejectionOf(new byte[10])).isNull();
    assertThat(quota.rejectionOf(new byte[11]))
        .isInstanceOfSatisfying(
            NodeException.QuotaExceeded.class,
            full -> assertThat(full.capacity()).isEqualTo(machine.capacity));
  }

  @Test
  void aVoterWithoutCapacityForALargeWriteCountsAsFullOnEveryNode() {
    machine.capacity = new Capacity(950, 10_000);
    quota.reported(2, new Capacity(950, 1000));
    quota.reported(3, new Capacity(950, 2000));
    quota.reported(4, new Capacity(950, 1000)); // a learner

    assertThat(quota.fullVoters()).containsExactly(2);
    machine.capacity = new Capacity(900, 10_000);
    assertThat(quota.fullVoters()).isEmpty();
  }

  @Test
  void theFullestVoterCountsAndALearnerDoesNot() {
    machine.capacity = new Capacity(50, 1000);
    quota.reported(2, new Capacity(50, 60));

    assertThat(quota.rejectionOf(new byte[10])).isNull();
    assertThat(quota.rejectionOf(new byte[11])).isInstanceOf(NodeException.QuotaExceeded.class);

    voters.remove(2);
    assertThat(quota.rejectionOf(new byte[11])).isNull();
  }

  @Test
  void aPeerGrowsAsThisNodeDoesUntilItReportsAgain() {
    machine.capacity = new Capacity(50, 1000);
    quota.reported(2, new Capacity(50, 100));

    machine.capacity = new Capacity(95, 1000);
    assertThat(quota.rejectionOf(new byte[6])).isInstanceOf(NodeException.QuotaExceeded.class);

    quota.reported(2, new Capacity(95, 200));
    assertThat(quota.rejectionOf(new byte[6])).isNull();
  }

  @Test
  void aWriteThatNeedsNoMoreCapacityPassesWhenAllIsFull() {
    machine.capacity = new Capacity(100, 100);
    machine.growth = 0;

    assertThat(quota.rejectionOf(new byte[50])).isNull();
  }

  @Test
  void passingBytesAreNoReasonToDeleteKeys() {
    machine.capacity = new Capacity(95, 100, 60);
    assertThat(quota.rejectionOf(new byte[10]))
        .isInstanceOf(NodeException.Refused.class)
        .isNotInstanceOf(NodeException.QuotaExceeded.class);

    machine.capacity = new Capacity(50, 100);
    quota.pendingBytes().set(45);
    assertThat(quota.rejectionOf(new byte[10]))
        .isInstanceOf(NodeException.Refused.class)
        .isNotInstanceOf(NodeException.QuotaExceeded.class);
  }

  @Test
  void whatPassesOnTheLeaderSaysNothingAboutItsPeers() {
    machine.capacity = new Capacity(90, 1000, 60);
    quota.reported(2, new Capacity(30, 100));

    assertThat(quota.rejectionOf(new byte[60])).isNull();
    assertThat(quota.rejectionOf(new byte[80])).isInstanceOf(NodeException.QuotaExceeded.class);
  }

  @Test
  void aPeerIsCurrentFromItsReportUntilItsConnectionBreaks() {
    assertThat(quota.isCurrent(2)).isFalse();
    quota.reported(2, Capacity.UNLIMITED);
    assertThat(quota.isCurrent(2)).isTrue();
    quota.disconnected(2);
    assertThat(quota.isCurrent(2)).isFalse();
  }

  @Test
  void aShortCommandCountsWithWhatItWrites() {
    machine.capacity = new Capacity(95, 100, 60);
    machine.written = 10;
    machine.growth = 10;

    assertThat(quota.rejectionOf(new byte[1])).isInstanceOf(NodeException.Refused.class);
  }

  @Test
  void overwritesFillAVoterThatKeepsOldVersions() {
    machine.capacity = new Capacity(30, 1000);
    machine.growth = 0;
    machine.written = 10;
    quota.reported(2, new Capacity(75, 100, 45));

    assertThat(quota.rejectionOf(new byte[1])).isNull();
    assertThat(quota.rejectionOf(new byte[1])).isNull();
    assertThat(quota.rejectionOf(new byte[1])).isInstanceOf(NodeException.Refused.class);

    quota.reported(2, new Capacity(30, 100));
    assertThat(quota.rejectionOf(new byte[1])).isNull();
  }

  @Test
  void oldVersionsBlockNoDeletesAndDoNotCountOnLearnersOrLostPeers() {
    machine.capacity = new Capacity(30, 1000);
    quota.reported(2, new Capacity(200, 100, 170));
    quota.reported(4, new Capacity(200, 100, 170));
    machine.growth = 0;
    assertThat(quota.rejectionOf(new byte[10])).isNull();

    machine.growth = 10;
    machine.written = 10;
    assertThat(quota.rejectionOf(new byte[10])).isInstanceOf(NodeException.Refused.class);
    quota.disconnected(2);
    assertThat(quota.rejectionOf(new byte[10])).isNull();
  }

  @Test
  void aWriteThatIsAppliedDuringTheCheckStillMakesTheStateNearlyFull() {
    applyAfterTheNextRead(80);

    assertThat(quota.isNearlyFull()).isTrue();
  }

  @Test
  void aWriteThatIsAppliedDuringTheCheckDoesNotEnlargeTheQuota() {
    applyAfterTheNextRead(75);

    assertThat(quota.isNearlyFull()).isFalse();
  }

  @Test
  void aWriteThatIsAppliedDuringTheCheckStillTakesItsSpace() {
    applyAfterTheNextRead(80);

    assertThat(quota.rejectionOf(new byte[21])).isInstanceOf(NodeException.Refused.class);
  }

  @Test
  void aWriteThatIsAppliedDuringTheCheckLeavesTheRestFree() {
    applyAfterTheNextRead(80);

    assertThat(quota.rejectionOf(new byte[20])).isNull();
  }

  /// Starts empty with a 100-byte limit, and applies a pending write right after the size is read.
  private void applyAfterTheNextRead(long bytes) {
    machine.capacity = new Capacity(0, 100);
    quota.pendingBytes().set(bytes);
    machine.afterRead =
        () -> {
          machine.capacity = new Capacity(bytes, 100);
          quota.pendingBytes().set(0);
        };
  }

  /// A state machine that only has a size.
  private static final class Sized implements StateMachine {

    private Capacity capacity = Capacity.UNLIMITED;
    private long growth = Long.MAX_VALUE;
    private long written;
    private Runnable afterRead = () -> {};

    @Override
    public Capacity capacity() {
      Capacity read = capacity;
      afterRead.run();
      return read;
    }

    @Override
    public long growth(byte[] command) {
      return Math.min(growth, Math.max(written, command.length));
    }

    @Override
    public long bytesWritten(byte[] command) {
      return written;
    }

    @Override
    public void apply(Batch batch) {}

    @Override
    public Optional<View> view() {
      return Optional.empty();
    }

    @Override
    public void restore(InputStream snapshot, long index, long time) {}
  }
}

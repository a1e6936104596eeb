package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.event.PendingCall;
import dengine.engine.quota.DataQuota;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.StateMachine;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class EarlyWritesTest {
  private final List<PendingCall.Write> proposed = new ArrayList<>();
  private final DataQuota quota = new DataQuota(1, new Filling(), id -> true);
  private final EarlyWrites early = new EarlyWrites(quota);
  private long used;

  private PendingCall.Write write(int bytes) {
    return new PendingCall.Write(
        new byte[bytes], Long.MAX_VALUE, null, quota.pendingBytes(), bytes);
  }

  @Test
  void aNewLeaderChecksAWriteAgainOnceItHasAppliedItsPredecessorsWrites() {
    used = 800;
    PendingCall.Write large = write(150);
    PendingCall.Write small = write(100);
    assertThat(early.hold(large, true)).isTrue();
    assertThat(early.hold(small, false)).as("it must not overtake").isTrue();

    used = 900;
    early.release(proposed::add);

    assertThat(large.isDone()).isTrue();
    assertThat(proposed).containsExactly(small);
  }

  @Test
  void noWriteWaitsInAClusterWithRoomOrOnAnEstablishedLeader() {
    assertThat(early.hold(write(10), true)).isFalse();
    used = 900;
    assertThat(early.hold(write(10), false)).isFalse();
  }

  private final class Filling implements StateMachine {
    @Override
    public Capacity capacity() {
      return new Capacity(used, 1000);
    }

    @Override
    public long growth(byte[] command) {
      return command.length;
    }

    @Override
    public void apply(StateMachine.Batch batch) {}

    @Override
    public Optional<StateMachine.View> view() {
      return Optional.empty();
    }

    @Override
    public void restore(InputStream snapshot, long index, long time) {}
  }
}

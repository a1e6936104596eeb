package dengine.engine.loop;

import static dengine.engine.loop.ProposalBatcher.MAX_BYTES;
import static dengine.engine.loop.ProposalBatcher.MAX_DELAY_NANOS;
import static dengine.engine.loop.ProposalBatcher.MIN_IN_FLIGHT;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.event.PendingCall;
import dengine.raft.Event;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProposalBatcherTest {
  private final ProposalBatcher batcher = new ProposalBatcher();

  private PendingCall.Write add(int bytes) {
    var write = new PendingCall.Write(new byte[bytes], Long.MAX_VALUE, null, new AtomicLong(), 0);
    batcher.add(write);
    return write;
  }

  @Test
  void nothingWaitsUnderALightLoad() {
    for (int uncommitted = 0; uncommitted < MIN_IN_FLIGHT - 1; uncommitted++) {
      add(1);
      assertThat(batcher.take(true, uncommitted, 0)).hasSize(1);
    }
    assertThat(batcher.due()).isEqualTo(Long.MAX_VALUE);
  }

  @ParameterizedTest
  @CsvSource({"100, 88", "200, 128", "1000, 500"})
  void proposalsWaitUntilTheyAreAtLeastHalfOfTheWritesInFlight(int inFlight, int size) {
    add(1);
    assertThat(batcher.take(true, inFlight - 1, 0)).isEmpty();
    for (int held = 2; held < size; held++) {
      add(1);
      assertThat(batcher.take(true, inFlight - size, 0)).isEmpty();
      assertThat(batcher.missing()).isEqualTo(size - held);
    }
    add(1);
    assertThat(batcher.take(true, inFlight - size, 0)).hasSize(size);
  }

  @Test
  void afterABurstOnlyOneProposalWaitsAndNotPastTheLimit() {
    add(1);
    assertThat(batcher.take(true, 1000, 7)).isEmpty();
    assertThat(batcher.due()).isEqualTo(7 + MAX_DELAY_NANOS);
    assertThat(batcher.take(true, 0, batcher.due() - 1)).isEmpty();
    assertThat(batcher.take(true, 0, batcher.due())).hasSize(1);

    add(1);
    assertThat(batcher.take(true, 0, 8 + MAX_DELAY_NANOS)).hasSize(1);
  }

  @Test
  void nothingWaitsAfterAnIdlePeriod() {
    add(MAX_BYTES);
    assertThat(batcher.take(true, 1000, 0)).hasSize(1);
    add(1);
    assertThat(batcher.take(true, 0, ProposalBatcher.IDLE_NANOS)).hasSize(1);
  }

  @Test
  void largeCommandsDoNotWait() {
    add(MAX_BYTES);
    assertThat(batcher.take(true, 1000, 0)).hasSize(1);
  }

  @Test
  void aNodeThatNoLongerLeadsHoldsNothing() {
    add(1);
    assertThat(batcher.take(true, 1000, 0)).isEmpty();
    assertThat(batcher.take(false, 1000, 0)).hasSize(1);
  }

  @Test
  void aWriteThatExpiredWhileItWaitedIsNeverProposed() {
    var first = add(1);
    var expired = add(1);
    var last = add(1);
    assertThat(batcher.take(true, 1000, 0)).isEmpty();

    expired.fail(expired.expired());

    assertThat(batcher.take(true, 1000, MAX_DELAY_NANOS))
        .extracting(Event.Proposal::ticket)
        .containsExactly(first, last);
  }
}

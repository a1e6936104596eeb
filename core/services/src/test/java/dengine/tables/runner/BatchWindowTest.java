package dengine.tables.runner;

import static dengine.tables.runner.BatchWindow.MEMORY_NANOS;
import static dengine.tables.runner.BatchWindow.QUICK_NANOS;
import static dengine.tables.runner.BatchWindow.SMALL_BATCH_CALLS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class BatchWindowTest {
  private final BatchWindow window = new BatchWindow();

  private static Batch batchOf(int calls) {
    Batch batch = new Batch();
    batch.calls = calls;
    return batch;
  }

  @Test
  void whileCommitsAreQuickOnlyASmallBatchWaitsForThePreviousOne() {
    window.applied(0, 1);
    Batch full = batchOf(1);
    full.bytes = 1 << 20;

    assertThat(window.admits(batchOf(1), 0, 2)).isTrue();
    assertThat(window.admits(batchOf(SMALL_BATCH_CALLS - 1), 1, 2)).isFalse();
    assertThat(window.admits(batchOf(SMALL_BATCH_CALLS), 1, 2)).isTrue();
    assertThat(window.admits(full, 1, 2)).isTrue();
    assertThat(window.admits(full, 2, 2)).isFalse();
  }

  @Test
  void slowCommitsOverlap() {
    window.applied(0, QUICK_NANOS);

    assertThat(window.admits(batchOf(1), 1, QUICK_NANOS)).isTrue();
    assertThat(window.admits(batchOf(1), 2, QUICK_NANOS)).isFalse();
  }

  @Test
  void aQuickCommitOutweighsSlowOnesForAWhile() {
    window.applied(0, 1);
    window.applied(1, MEMORY_NANOS / 2);

    assertThat(window.admits(batchOf(1), 1, MEMORY_NANOS)).isFalse();
    assertThat(window.admits(batchOf(1), 1, MEMORY_NANOS + 1)).isTrue();
  }
}

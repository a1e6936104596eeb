package dengine.engine.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MemoryBudgetTest {

  private static final long MIB = 1 << 20;

  @Test
  void theWholeHeapIsTheMaximumOfTheJvm() {
    long heap = Runtime.getRuntime().maxMemory();

    // The parallel collector's maximum varies with the size of its survivor spaces.
    assertThat(MemoryBudget.wholeHeap().heapBytes()).isCloseTo(heap, withinPercentage(15));
  }

  @Test
  void thePartsOfABudgetDoNotExceedIt() {
    MemoryBudget all = MemoryBudget.ofBytes(200 * MIB);

    assertThat(all.dividedBy(1)).isEqualTo(all);
    assertThat(3 * all.dividedBy(3).heapBytes()).isBetween(200 * MIB - 2, 200 * MIB);
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, -1, 0, 512, 64 * MIB - 1, Long.MAX_VALUE})
  void aBudgetThatIsTooSmallOrLargerThanTheHeapIsRejected(long bytes) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MemoryBudget.ofBytes(bytes))
        .withMessage(
            "memory budget = %d bytes, permitted: 67108864 (64 MiB) to %d (the JVM's maximum heap,"
                + " -Xmx)",
            bytes, MemoryBudget.wholeHeap().heapBytes());
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 4, Integer.MAX_VALUE})
  void aBudgetCannotBeDividedAmongNoNodesOrTooMany(int nodes) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MemoryBudget.ofBytes(200 * MIB).dividedBy(nodes))
        .withMessage(
            "nodes = %d, permitted: 1 to 3 (the memory budget is 200 MiB, and each node needs at"
                + " least 64 MiB)",
            nodes);
  }
}

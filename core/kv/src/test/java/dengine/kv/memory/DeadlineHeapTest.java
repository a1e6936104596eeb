package dengine.kv.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestSeed;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The heap, compared with a plain map. Rerun with `-Dseed=...`.
@Tag("slow")
class DeadlineHeapTest {

  private final DeadlineHeap deadlines = new DeadlineHeap();
  private final Map<Integer, Due> expected = new TreeMap<>();

  private record Due(long deadline, long mod) {}

  @Test
  void theEarliestDeadlineIsFoundHoweverDeadlinesMoveAndVanish() {
    long seed = TestSeed.get();
    Random random = new Random(seed);
    for (int i = 0; i < 30_000; i++) {
      int slot = random.nextInt(1 + random.nextInt(2000));
      if (random.nextInt(3) > 0) {
        long deadline = random.nextLong(1, 101);
        deadlines.set(slot, deadline, i);
        expected.put(slot, new Due(deadline, i));
      } else if (expected.remove(slot) != null) {
        deadlines.remove(slot);
      }
      agrees(seed);
    }
    while (!expected.isEmpty()) {
      int slot = deadlines.earliestSlot();
      expected.remove(slot);
      deadlines.remove(slot);
      agrees(seed);
    }
  }

  @Test
  void anEmptyHeapGivesItsMemoryBack() {
    for (int slot = 0; slot < 100_000; slot++) {
      deadlines.set(slot, 100_000 - slot, slot);
    }
    assertThat(deadlines.bytes()).isGreaterThan(2_400_000);
    for (int slot = 0; slot < 100_000; slot++) {
      deadlines.remove(deadlines.earliestSlot());
    }

    assertThat(deadlines.earliest()).isEqualTo(Long.MAX_VALUE);
    assertThat(deadlines.bytes()).as("all but the places of slots").isLessThan(600_000);
  }

  private void agrees(long seed) {
    if (expected.isEmpty()) {
      assertThat(deadlines.earliest()).as("seed %d", seed).isEqualTo(Long.MAX_VALUE);
    } else {
      Due first =
          Collections.min(
              expected.values(),
              Comparator.comparingLong(Due::deadline).thenComparingLong(Due::mod));
      assertThat(deadlines.earliest()).as("seed %d", seed).isEqualTo(first.deadline());
      assertThat(expected.get(deadlines.earliestSlot())).as("seed %d", seed).isEqualTo(first);
    }
  }
}

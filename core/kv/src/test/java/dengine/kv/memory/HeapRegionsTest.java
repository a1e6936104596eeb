package dengine.kv.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.kv.heap.HeapRegions;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

final class HeapRegionsTest {

  private static final int MIB = 1 << 20;

  @Test
  void theSizeOfRegionsIsThatOfThisVirtualMachine() {
    boolean hasRegions =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .anyMatch(collector -> collector.getName().startsWith("G1"));
    assertThat(HeapRegions.regionBytes() >= MIB).isEqualTo(hasRegions);
  }

  @Test
  void anArrayOfMoreThanHalfARegionTakesWholeRegions() {
    assertThat(HeapRegions.bytesOf(100, MIB)).isEqualTo(100);
    assertThat(HeapRegions.bytesOf(MIB / 2 + 1, MIB)).isEqualTo(MIB);
    assertThat(HeapRegions.bytesOf(MIB, MIB)).isEqualTo(2 * MIB);
    assertThat(HeapRegions.bytesOf(MIB, 4 * MIB)).isEqualTo(MIB);
    assertThat(HeapRegions.bytesOf(MIB, 0)).as("a heap without regions").isEqualTo(MIB);
  }

  @Test
  void aSlabFillsOneRegion() {
    assertThat(HeapRegions.bytesOf(Slabs.SLAB_BYTES, MIB)).isEqualTo(MIB);
  }
}

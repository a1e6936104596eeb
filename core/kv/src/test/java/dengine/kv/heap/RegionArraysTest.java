package dengine.kv.heap;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RegionArraysTest {

  private static final int MIB = 1 << 20;

  private final RegionArrays arrays = new RegionArrays(MIB);

  @Test
  void onlyALargeOwnerGetsArraysThatFillARegion() {
    assertThat(arrays.allocate(100, 7 * MIB).length).isEqualTo(100);
    assertThat(arrays.allocate(100, 8 * MIB).length).isBetween(MIB - 100, MIB - 16);
  }

  @Test
  void aHeapWithoutSuitableRegionsGetsUsualArrays() {
    assertThat(new RegionArrays(0).allocate(100, 1L << 40).length).isEqualTo(100);
    assertThat(new RegionArrays(32 * MIB).allocate(100, 1L << 40).length).isEqualTo(100);
  }

  @Test
  void anOwnerThatShrinksLosesItsSpareArrays() {
    byte[] first = arrays.allocate(100, 32 * MIB);
    assertThat(arrays.allocate(100, 0)).isNotSameAs(first).hasSameSizeAs(first);

    arrays.trim(0);

    assertThat(arrays.allocate(100, 0).length).isEqualTo(100);
  }
}

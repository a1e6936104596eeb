package dengine.chaos.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ProcessFootprintTest {

  @Test
  void growthInTheFirstQuarterIsNotALeak() {
    assertThat(ProcessFootprint.growth(threads(10, 200, 201, 200, 202, 200, 199, 201))).isEmpty();
  }

  @Test
  void steadyGrowthIsNamed() {
    assertThat(ProcessFootprint.growth(threads(100, 120, 140, 160, 180, 200, 220, 240)))
        .hasValue("threads grew from 160 to 240");
  }

  @Test
  void ownProcessHasMemoryThreadsAndFiles() throws IOException {
    ProcessFootprint own = ProcessFootprint.of(ProcessHandle.current().pid());

    assertThat(own.memoryBytes()).isGreaterThan(10 << 20);
    assertThat(own.threads()).isGreaterThan(5);
    assertThat(own.files()).isGreaterThan(3);
  }

  private static List<ProcessFootprint> threads(long... counts) {
    return LongStream.of(counts)
        .mapToObj(count -> new ProcessFootprint(1 << 20, count, 50))
        .toList();
  }
}

package dengine.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.engine.spi.MemoryBudget;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the manual's example of engines that share a JVM.
final class SeveralEnginesTest {

  private static List<EmbeddedEngine> start(List<EngineConfig> configs) {
    MemoryBudget each = MemoryBudget.wholeHeap().dividedBy(configs.size());
    return configs.stream()
        .map(config -> EmbeddedEngine.builder(config).memory(each).start())
        .toList();
  }

  @Test
  void threeEnginesTogetherHoldNoMoreDataThanOneAlone(@TempDir Path directory) {
    long alone = MemoryBudget.wholeHeap().heapBytes() / 100 * 40;

    List<EmbeddedEngine> engines =
        start(Stream.of("a", "b", "c").map(directory::resolve).map(EngineConfig::of).toList());

    try {
      assertThat(engines.stream().mapToLong(engine -> engine.store().capacity().limitBytes()).sum())
          .isBetween(alone - 200, alone);
    } finally {
      engines.forEach(EmbeddedEngine::close);
    }
  }
}

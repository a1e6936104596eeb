package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.Operation;
import dengine.api.Transaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
final class ReplayMemoryTest {

  @Test
  void smallEntriesThatTogetherReadMoreThanTheHeapCompleteAndAreReplayed(@TempDir Path directory) {
    int valueBytes = 400_000;
    long calls = Runtime.getRuntime().maxMemory() / (2L * valueBytes) + 1;
    Transaction read =
        Transaction.of(Operation.get("large"), Operation.get("large"), Operation.put("count", ""));
    EngineConfig config =
        EngineConfig.of(directory).toBuilder().deadline(Duration.ofMinutes(1)).build();
    try (EmbeddedEngine engine = EmbeddedEngine.start(config)) {
      engine.waitReady(Duration.ofMinutes(1));
      engine.client().put(Bytes.of("large"), Bytes.of(new byte[valueBytes]));
      var results =
          Stream.generate(
                  () -> engine.client().async().commit(read).thenApply(done -> done.found().size()))
              .limit(calls)
              .toList();
      assertThat(results).allMatch(found -> found.join() == 2);
    }

    try (EmbeddedEngine engine = EmbeddedEngine.start(config)) {
      engine.waitReady(Duration.ofMinutes(1));
      assertThat(engine.client().get("count").orElseThrow().version()).isEqualTo(calls);
    }
  }
}

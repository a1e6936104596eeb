package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Operation;
import dengine.api.Transaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
final class ChangedKeysTest {
  private static final int KEYS = 100;

  @Test
  void aShortLogThatChangesManyKeysLeadsToASnapshot(@TempDir Path directory) {
    Duration patience = Duration.ofMinutes(1);
    try (var engine = EmbeddedEngine.start(EngineConfig.of(directory).withDeadline(patience))) {
      engine.waitReady(patience);
      change(engine, 390_000);
      assertThat(engine.status().history().snapshot()).isEmpty();

      change(engine, 10_000);

      RestartableNodes.eventually(() -> engine.status().history().snapshot().isPresent());
    }
  }

  private static void change(EmbeddedEngine engine, int keys) {
    Transaction puts =
        Transaction.of(
            IntStream.range(0, KEYS)
                .mapToObj(i -> Operation.put("k" + i, ""))
                .toArray(Operation[]::new));
    Stream.generate(() -> engine.client().async().commit(puts))
        .limit(keys / KEYS)
        .toList()
        .forEach(CompletableFuture::join);
  }
}

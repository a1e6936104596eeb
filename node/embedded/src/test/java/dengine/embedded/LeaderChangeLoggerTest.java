package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class LeaderChangeLoggerTest {

  @Test
  void engineInAClusterReportsItsLeader(@TempDir Path directory) {
    List<MemberAddress> alone = List.of(MemberAddress.voter(1, "127.0.0.1:0"));

    try (LoggedLines log = new LoggedLines(LeaderChangeLogger.class);
        var unused = EmbeddedEngine.start(EngineConfig.of(1, alone, directory))) {
      await().until(() -> !log.lines().isEmpty());

      assertThat(log.lines()).startsWith("INFO event=leader node=1 leader=1 term=1");
    }
  }
}

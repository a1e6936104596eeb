package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class LeaderLogTest {

  private static final Logger LOGGER = Logger.getLogger(LeaderLog.class.getName());

  private static final class Lines extends Handler {

    private final BlockingQueue<String> written = new LinkedBlockingQueue<>();

    @Override
    public void publish(LogRecord line) {
      written.add(new SimpleFormatter().formatMessage(line));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  @Test
  void engineInAClusterReportsItsLeader(@TempDir Path folder) throws InterruptedException {
    Lines lines = new Lines();
    LOGGER.addHandler(lines);
    List<MemberAddress> alone = List.of(MemberAddress.voter(1, "127.0.0.1:0"));
    try (EmbeddedEngine engine = EmbeddedEngine.start(EngineConfig.of(1, alone, folder))) {
      assertThat(engine.nodeId()).isOne();
      assertThat(lines.written.poll(30, TimeUnit.SECONDS))
          .isEqualTo("event=leader node=1 leader=1 term=1");
    } finally {
      LOGGER.removeHandler(lines);
    }
  }
}

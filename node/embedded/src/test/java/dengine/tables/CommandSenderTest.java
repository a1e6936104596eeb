package dengine.tables;

import static dengine.tables.TablesCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.Node;
import dengine.tables.runner.Request;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CommandSenderTest {

  @Test
  void aRoundDoesNotRetryACommandThatIsAboutToBeSent(@TempDir Path directory) {
    try (var cluster = new TablesCluster(directory, 1).startAll(Bank.SERVICE)) {
      cluster.node(1).service(Bank.SERVICE).submit(new Bank.Open("ada", 1));
      Node node = cluster.node(1).node();
      List<Request> sent = new ArrayList<>();
      var sender = new CommandSender("bank", node, 7, sent::add, () -> {});
      long now = node.clock().nanoTime();
      var unused =
          sender.register(new byte[0], null, now + PATIENCE.toNanos(), CommandSender.Source.NONE);

      sender.round(now);

      assertThat(sent).isEmpty();
    }
  }
}

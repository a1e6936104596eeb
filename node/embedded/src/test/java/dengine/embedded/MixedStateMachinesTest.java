package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.InvalidRequestException;
import dengine.fixtures.TestPorts;
import dengine.grpc.peer.GrpcTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Nodes with different kinds of state machine never end up in one cluster.
@Timeout(120)
final class MixedStateMachinesTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Test
  void aJoiningNodeIsRejectedBeforeItWritesAnything() {
    String seed = TestPorts.address();
    Path data = directory.resolve("2");
    EngineConfig joining = EngineConfig.joining(2, TestPorts.address(), Join.through(seed), data);
    EngineConfig first =
        EngineConfig.of(1, List.of(MemberAddress.voter(1, seed)), directory.resolve("1"));
    try (var bank = start(first, "Bank")) {
      bank.waitReady(LONG);

      assertThatThrownBy(() -> start(joining, "Shop"))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("'Shop', but the cluster runs the state machine 'Bank'");
      assertThatThrownBy(() -> EmbeddedEngine.start(joining))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("it runs the key-value store, but");
      EngineConfig withId = joining.withClusterId(bank.status().clusterId());
      assertThatThrownBy(() -> start(withId, "Shop")).isInstanceOf(InvalidRequestException.class);

      assertThat(data).doesNotExist();
      assertThat(bank.admin().members()).hasSize(1);
      try (var unused = start(joining, "Bank")) {
        assertThat(bank.admin().members()).hasSize(2);
      }
    }
  }

  @Test
  void initialMembersRejectEachOtherUntilTheyRunTheSameMachine() {
    List<MemberAddress> members =
        List.of(
            MemberAddress.voter(1, TestPorts.address()),
            MemberAddress.voter(2, TestPorts.address()));
    EngineConfig second = EngineConfig.of(2, members, directory.resolve("2"));

    try (LoggedLines log = new LoggedLines(GrpcTransport.class);
        var bank = start(EngineConfig.of(1, members, directory.resolve("1")), "Bank")) {
      try (var shop = start(second, "Shop")) {
        await().atMost(LONG).until(() -> warned(log, 1, "Bank") && warned(log, 2, "Shop"));

        assertThat(bank.status().lastIndex()).isZero();
        assertThat(shop.status().lastIndex()).isZero();
      }
      try (var corrected = start(second, "Bank")) {
        corrected.waitReady(LONG);
      }
    }
  }

  private static boolean warned(LoggedLines log, int node, String machine) {
    String reason =
        "runs a different state machine, but node %s runs the state machine '%s'"
            .formatted(node, machine);
    return log.lines().stream()
        .anyMatch(line -> line.startsWith("WARNING") && line.contains(reason));
  }

  private static Replica<WordList, String, Integer> start(EngineConfig config, String name) {
    return Replica.start(config, () -> WordList.named(name));
  }
}

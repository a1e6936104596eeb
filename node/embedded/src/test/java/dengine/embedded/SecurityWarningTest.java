package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The warning that an embedded node logs when other machines can reach it without TLS.
@Timeout(120)
final class SecurityWarningTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPlaintextPortOnAllInterfacesCausesOneWarning(boolean replica) {
    List<String> lines =
        loggedAt(
            "0.0.0.0:0",
            config ->
                replica ? Replica.start(config, WordList::new) : EmbeddedEngine.start(config));

    assertThat(lines)
        .singleElement()
        .asString()
        .startsWith("WARNING event=security-warning detail=\"")
        .contains("0.0.0.0", "security.tls");
  }

  @Test
  void aLoopbackPortCausesNone() {
    assertThat(loggedAt("127.0.0.1:0", config -> Replica.start(config, WordList::new))).isEmpty();
  }

  private List<String> loggedAt(String address, Function<EngineConfig, EmbeddedNode> start) {
    try (LoggedLines log = new LoggedLines(EmbeddedNode.class)) {
      start.apply(EngineConfig.of(1, List.of(MemberAddress.voter(1, address)), directory)).close();
      return log.lines();
    }
  }
}

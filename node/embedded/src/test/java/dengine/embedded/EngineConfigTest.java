package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.ReadPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EngineConfigTest {

  private static final Path DIRECTORY = Path.of("data");

  @Test
  void aBuilderBeginsWithTheDefaultsOrWithAConfiguration() {
    List<MemberAddress> members =
        List.of(MemberAddress.voter(1, "a:1"), MemberAddress.voter(2, "b:1"));
    EngineConfig built =
        EngineConfig.builder(DIRECTORY)
            .node(2, members)
            .clusterId(7)
            .deadline(Duration.ofSeconds(1))
            .readPolicy(ReadPolicy.LEASE, false)
            .build();

    assertThat(EngineConfig.builder(DIRECTORY).build()).isEqualTo(EngineConfig.of(DIRECTORY));
    assertThat(built)
        .isEqualTo(
            EngineConfig.of(2, members, DIRECTORY)
                .withClusterId(7)
                .withDeadline(Duration.ofSeconds(1))
                .withReadPolicy(ReadPolicy.LEASE, false));
    assertThat(built.toBuilder().build()).isEqualTo(built);
    EngineConfig joining = EngineConfig.joining(3, "c:1", Join.through("a:1"), DIRECTORY);
    assertThat(joining.toBuilder().build()).isEqualTo(joining);
  }

  @Test
  void inconsistentValuesAreRejected() {
    assertThatThrownBy(
            () ->
                EngineConfig.builder(DIRECTORY)
                    .node(2, List.of(MemberAddress.voter(1, "a:1")))
                    .build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("nodeId = 2 is not among the members");
  }
}

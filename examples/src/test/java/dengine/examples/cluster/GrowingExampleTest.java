package dengine.examples.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.examples.Programs;
import dengine.fixtures.TestPorts;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the programs from beginning to end.
@Tag("slow")
final class GrowingExampleTest {

  @TempDir Path directory;

  @Test
  void oneNodeBecomesThree() throws Exception {
    String printed = Programs.run(directory, GrowingExample.class.getName(), threePorts());

    // The whole output: a line that an engine logged would be in it.
    assertThat(printed)
        .matches(
            """
            node 1 at \\S+ votes
            node 2 at \\S+ votes
            node 3 at \\S+ votes
            hello from three
            """);
  }

  @Test
  void threeNodesSurviveTheLossOfOne() throws Exception {
    String printed = Programs.run(directory, ThreeNodesExample.class.getName(), threePorts());

    assertThat(printed).matches("hello without node [123]\n");
  }

  private static List<String> threePorts() {
    return Stream.generate(TestPorts::port).limit(3).map(String::valueOf).toList();
  }
}

package dengine.examples.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.examples.Programs;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// One holder at a time, each with a higher token than the one before.
@Timeout(60)
final class LockTest {

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void exampleLetsOneWorkerWorkAtATime() throws Exception {
    List<String> lines =
        Programs.run(directory, LockExample.class.getName(), List.of())
            .lines()
            .filter(line -> line.startsWith("worker"))
            .toList();

    assertThat(lines).hasSize(6);
    for (int i = 0; i < 6; i += 2) {
      assertThat(lines.get(i)).startsWith(lines.get(i + 1).replace("ends", "begins"));
    }
    assertThat(tokens(lines)).isSorted().doesNotHaveDuplicates();
  }

  private static List<Long> tokens(List<String> lines) {
    Stream<String> begun = lines.stream().filter(line -> line.contains("token"));
    return begun.map(line -> Long.parseLong(line.replaceFirst(".*token ", ""))).toList();
  }
}

package dengine.examples.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class InventoryExampleTest {
  private static final Path SOURCE =
      Path.of("src/main/java/dengine/examples/inventory/InventoryExample.java");

  @TempDir Path directory;

  @Test
  void threeProcessesShareOneStock() throws IOException {
    Path program =
        Files.createDirectory(directory.resolve("source")).resolve("InventoryExample.java");
    Files.writeString(
        program,
        Files.readString(SOURCE)
            .replaceFirst("package (.*);", "import $1.Stock;")
            .replace("127.0.0.1:9181", TestPorts.address())
            .replace("127.0.0.1:9182", TestPorts.address())
            .replace("127.0.0.1:9183", TestPorts.address()));

    try (ChildProcess first = start(program, 1);
        ChildProcess second = start(program, 2);
        ChildProcess third = start(program, 3)) {
      List<String> lines =
          Stream.of(first, second, third).map(node -> node.awaitLine("in stock")).toList();

      assertThat(lines).anyMatch(line -> line.startsWith("15 tea"));
    }
  }

  private ChildProcess start(Path program, int id) {
    return Launcher.java(List.of("-XX:TieredStopAtLevel=1"), program.toString(), String.valueOf(id))
        .directory(directory)
        .start();
  }
}

package dengine.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.InvalidRequestException;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.json.OmittedComponents;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.tables.runner.Definition;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Callers in other languages write a `byte` as 0 to 255, but nodes never do.
@Tag("medium")
final class UnsignedBytesTest {

  record Lamp(Cell<Long> unused) {}

  record Dim(byte level) implements Command<Integer> {}

  record Preview(byte level) implements Query<Integer> {}

  interface Wide {
    record Dim(int level) implements Command<Integer> {}

    record Preview(int level) implements Query<Integer> {}
  }

  private static final Service<Lamp, Void> NARROW =
      Service.transactional("lamp", Lamp.class)
          .command(Dim.class, (lamp, dim, context) -> Byte.toUnsignedInt(dim.level))
          .query(Preview.class, (lamp, preview) -> Byte.toUnsignedInt(preview.level));

  private static final Service<Lamp, Void> WIDE =
      Service.transactional("lamp", Lamp.class)
          .command(Wide.Dim.class, (lamp, dim, context) -> dim.level);

  @Test
  void aRemoteCallerMaySendOneButANodeWithAWiderTypeMayNot(@TempDir Path directory) {
    try (var cluster = new TablesCluster(directory, 3).startAll(NARROW)) {
      var client = cluster.connect(cluster.builder(Void.class));

      assertThat(client.submit(new Wide.Dim(200))).isEqualTo(200);
      assertThat(client.query(new Wide.Preview(255))).isEqualTo(255);

      cluster.elect(1);
      var wide = cluster.start(2, WIDE).service(WIDE);
      assertThatThrownBy(() -> wide.submit(new Wide.Dim(200)))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("does not fit");

      var narrow = Definition.of(NARROW).types();
      byte[] passedOn =
          narrow
              .receiveCommand("{\"Dim\":{\"level\":200}}".getBytes(StandardCharsets.UTF_8))
              .json();
      assertThat(Definition.of(WIDE).types().parseCommand(passedOn, new OmittedComponents()))
          .isEqualTo(new Wide.Dim(200));
    }
  }
}

package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.dev.DevFolder;
import dengine.cli.dev.DevNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two clusters that start at the same moment may choose the same ports.
@Timeout(120)
final class DevPortsTest {

  @TempDir Path scratch;

  /// Replaces the server. Node 1 finds its port taken, and the others wait until they are stopped.
  static final class LosingNode {
    private LosingNode() {}

    public static void main(String[] arguments) throws IOException {
      if (Path.of(arguments[2]).getParent().endsWith("node-1")) {
        System.exit(ExitCode.ADDRESS_TAKEN);
      }
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  @Tag("medium")
  void aClusterThatLosesAPortStopsAndNeverAnnouncesTheWinner(int nodes) throws IOException {
    Path kept = scratch.resolve("kept");
    DevFolder.withoutDefaultPorts(kept).prepare(nodes);
    Shell winner = new Shell();
    var printed = new ByteArrayOutputStream();
    var out = new PrintStream(printed, true, StandardCharsets.UTF_8);
    Map<String, String> environment = Map.of("XDG_STATE_HOME", scratch.toString());
    DevCommand dev = new DevCommand();
    dev.setContext(
        new CommandContext(InputStream.nullInputStream(), out, out, environment, winner));
    dev.directory = kept;
    dev.nodeMain = LosingNode.class;

    assertThatThrownBy(dev::call)
        .hasMessageContaining("has taken a port of node 1, so all nodes stop")
        .isInstanceOfSatisfying(
            CommandException.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.NODE_STOPPED));

    assertThat(printed.toString(StandardCharsets.UTF_8)).isEmpty();
  }

  @Test
  void theTrainingRunOfABuildAvoidsThePortsThatCommandsUse() throws IOException {
    assertThat(TrainCommand.home(scratch).prepare(3))
        .extracting(DevNode::port)
        .doesNotContain(9081, 9082, 9083);
  }
}

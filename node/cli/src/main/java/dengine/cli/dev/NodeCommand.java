package dengine.cli.dev;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Starts the process of a node with the same Java, flags and class path as this process.
///
/// @param mainClass the main class of the command
/// @param arguments further arguments after `--config FILE`
public record NodeCommand(String mainClass, List<String> arguments) {

  /// The server's option that names a file to create when the node has started.
  public static final String STARTED_FILE = "--started-file";

  /// Flags that only one process can have, such as the port of a debugger.
  private static final List<String> NOT_INHERITED =
      List.of("-agent", "-javaagent", "-Xrun", "-Xdebug", "-Dcom.sun.management.");

  public NodeCommand {
    arguments = List.copyOf(arguments);
  }

  Process start(DevNode node) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flags(ManagementFactory.getRuntimeMXBean().getInputArguments()));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass));
    command.addAll(List.of("server", "--config", node.configFile().toString()));
    command.addAll(arguments);
    command.addAll(List.of(STARTED_FILE, node.startedFile().toString()));
    Files.deleteIfExists(node.startedFile());
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeIf(NodeCommand::isOfOneNode);
    File log = node.logFile().toFile();
    return builder
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
        .start();
  }

  /// The flags for a node: those of this process, which `bin/dengine` starts like a server, except
  /// debuggers, agents and ports. A node must always end when it runs out of memory, because it can
  /// then no longer keep its guarantees.
  static List<String> flags(List<String> own) {
    List<String> flags = new ArrayList<>(own);
    flags.removeIf(flag -> NOT_INHERITED.stream().anyMatch(flag::startsWith));
    flags.add("-XX:+ExitOnOutOfMemoryError");
    return flags;
  }

  /// The environment variables that are passed to all nodes.
  public static Map<String, String> shared(Map<String, String> environment) {
    Map<String, String> shared = new HashMap<>(environment);
    shared.keySet().removeIf(NodeCommand::isOfOneNode);
    return shared;
  }

  /// Whether a variable has a value that must differ between nodes.
  private static boolean isOfOneNode(String variable) {
    return variable.equals("DENGINE_CONFIG")
        || variable.equals("DENGINE__MONITORING__HTTP_ADDRESS")
        || variable.equals("RAFT__MONITORING__HTTP_ADDRESS")
        || variable.startsWith("DENGINE__CLUSTER__")
        || variable.startsWith("RAFT__CLUSTER__");
  }
}

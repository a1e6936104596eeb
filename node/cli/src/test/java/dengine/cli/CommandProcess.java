package dengine.cli;

import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs the `dengine` command in a child JVM, with this test's class path.
public final class CommandProcess {

  private static final long SIGINT_BIT = 1L << 1;

  private CommandProcess() {}

  /// Starts a command.
  ///
  /// @param scratch the directory for temporary files and the user's state
  public static ChildProcess start(Path scratch, String... arguments) {
    return start(scratch, List.of(), arguments);
  }

  /// Starts a command with additional JVM options.
  public static ChildProcess start(Path scratch, List<String> options, String... arguments) {
    List<String> all =
        new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"));
    all.addAll(options);
    all.add("-Djava.io.tmpdir=" + scratch);
    return Launcher.java(all, "dengine.cli.Main", arguments)
        .environment("XDG_STATE_HOME", scratch.toString())
        .environment("DENGINE_COMMAND", "/opt/d engine/bin/dengine")
        .start();
  }

  /// Sends SIGINT, as Ctrl-C does.
  static void interrupt(ChildProcess process) throws IOException {
    // A test that runs in the background of a shell ignores SIGINT, and so does its child process:
    // then send SIGTERM.
    String status = Files.readString(Path.of("/proc/" + process.pid() + "/status"));
    String ignored = status.replaceAll("(?s).*SigIgn:\\s*([0-9a-f]+).*", "$1");
    boolean deaf = (Long.parseUnsignedLong(ignored, 16) & SIGINT_BIT) != 0;
    process.signal(deaf ? "TERM" : "INT");
  }
}

package dengine.cli;

import dengine.cli.context.CommandContext;
import dengine.cli.context.ExitCode;
import dengine.cli.context.GrpcConnector;
import dengine.cli.log.Logging;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/// The main class of the `dengine` command.
public final class Main {

  private Main() {}

  /// Runs one command and ends the process with its exit code.
  public static void main(String[] arguments) {
    Logging.platform();
    CommandContext process =
        new CommandContext(
            // Unbuffered, so that a program run by 'lock' gets all input after a password. The
            // wrapper hides FileInputStream's bulk reads, which try to seek.
            new FilterInputStream(new FileInputStream(FileDescriptor.in)) {},
            utf8(FileDescriptor.out),
            utf8(FileDescriptor.err),
            System.getenv(),
            new GrpcConnector());
    int code = Cli.run(process, arguments);
    if (process.out().checkError() && isOutputAFile()) {
      process.report(
          "the output is incomplete, because its file cannot be written; check the disk");
      code = code == ExitCode.OK ? ExitCode.NODE_STOPPED : code;
    }
    process.err().flush();
    System.exit(code);
  }

  /// A pipe fails when its reader has seen enough, as in `| head`, which is no error.
  private static boolean isOutputAFile() {
    try {
      return new FileOutputStream(FileDescriptor.out).getChannel().position() >= 0;
    } catch (IOException notSeekable) {
      return false;
    }
  }

  // Always UTF-8: the bytes in a pipe must not depend on the user's locale.
  private static PrintStream utf8(FileDescriptor descriptor) {
    return new PrintStream(new FileOutputStream(descriptor), true, StandardCharsets.UTF_8);
  }
}

package dengine.cli;

import dengine.cli.context.CliCommand;
import dengine.cli.context.ExitCode;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

@Command(name = "version", description = "Show the version.")
final class VersionCommand extends CliCommand implements Callable<Integer> {

  @Override
  public Integer call() {
    for (String line : new Version().getVersion()) {
      context.out().println(line);
    }
    return ExitCode.OK;
  }

  /// The versions of d-engine, Java and the operating system; `--version` prints them too.
  static final class Version implements IVersionProvider {

    @Override
    public String[] getVersion() {
      return new String[] {
        "dengine " + number(),
        "Java "
            + Runtime.version()
            + ", "
            + System.getProperty("os.name")
            + " "
            + System.getProperty("os.arch")
      };
    }

    /// The version in the jar's manifest; classes that run without a jar have none.
    private static String number() {
      return Optional.ofNullable(Version.class.getPackage().getImplementationVersion())
          .orElse("development");
    }
  }
}

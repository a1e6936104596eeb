package dengine.cli.context;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/// The base of a command that connects to a cluster. [#call] returns its [ExitCode].
public abstract class ClusterCommand extends CliCommand implements Callable<Integer> {

  @Mixin protected ConnectionOptions cluster = new ConnectionOptions();
}

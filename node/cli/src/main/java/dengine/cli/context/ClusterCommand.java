package dengine.cli.context;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/// Base class for commands that connect to a cluster. [#call] returns its [ExitCode].
public abstract class ClusterCommand extends CliCommand implements Callable<Integer> {

  @Mixin protected ConnectionOptions cluster = new ConnectionOptions();
}

package dengine.cli.kv;

import dengine.api.Client;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Json;
import dengine.cli.output.OutputOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "compact",
    description = "Compact the key history: discard the versions before a revision on all nodes.")
public final class CompactCommand extends ClusterCommand {

  @Mixin OutputOption output = new OutputOption();

  @Parameters(
      paramLabel = "REVISION",
      description = "The oldest revision to keep, unless it has already been compacted.")
  long revision;

  @Override
  public Integer call() {
    long _ = cluster.<Long>withClient(context, (Client client) -> client.compact(revision));
    output.print(context, Json.object("forgotten_before", revision));
    return ExitCode.OK;
  }
}

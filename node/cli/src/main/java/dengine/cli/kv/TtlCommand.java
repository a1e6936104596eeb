package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.Table;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "ttl",
    description = {
      "Show a key's remaining time to live (TTL).",
      "Exit code 1: the key is permanent, or does not exist."
    })
public final class TtlCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();

  @Parameters(paramLabel = "KEY", description = "The key.")
  String key = "";

  @Override
  public Integer call() {
    Bytes wanted = format.encoding.decode(key);
    String name = format.encoding.cell(wanted);
    Duration left =
        cluster
            .withClient(context, client -> client.timeLeft(wanted))
            .orElseThrow(
                () ->
                    new CommandException(
                        ExitCode.NEGATIVE, "key " + name + " is permanent, or does not exist"));
    Table table = new Table("KEY", "REMAINING").row(name, LeaseCommand.rounded(left));
    format.print(context, table, Json.object("remaining_ms", left.toMillis()), left.toMillis());
    return ExitCode.OK;
  }
}

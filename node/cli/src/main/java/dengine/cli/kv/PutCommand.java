package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ExitCode;
import dengine.cli.output.FormatOptions;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(name = "put", description = "Store a value under a key.")
public final class PutCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();
  @Mixin TtlOption ttlOption = new TtlOption();

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  String key = "";

  @Parameters(
      index = "1",
      paramLabel = "VALUE",
      description = "The value, or - to read it unchanged from standard input.")
  String value = "";

  @Override
  public Integer call() {
    Bytes where = format.encoding.decode(key);
    Bytes what = format.readValue(value, context);
    Optional<Duration> ttl = ttlOption.duration();
    long revision =
        cluster.withClient(
            context,
            client -> ttl.isEmpty() ? client.put(where, what) : client.put(where, what, ttl.get()));
    format.printWrite(context, where, revision);
    return ExitCode.OK;
  }
}

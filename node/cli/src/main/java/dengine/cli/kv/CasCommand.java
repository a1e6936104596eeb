package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.Swap;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ExitCode;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Table;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "cas",
    description = {
      "Compare-and-swap: store a value only if the current value is the expected one.",
      "Exit code 1: the current value does not match; nothing was changed."
    })
public final class CasCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();
  @Mixin TtlOption ttlOption = new TtlOption();

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  String key = "";

  @Parameters(
      index = "1",
      paramLabel = "VALUE",
      description = "The new value, or - to read it unchanged from standard input.")
  String value = "";

  @ArgGroup(multiplicity = "1")
  Expectation expectation = new Expectation();

  /// The expected current value. picocli requires exactly one of the two options.
  static final class Expectation {
    @Option(
        names = "--expect",
        paramLabel = "VALUE",
        required = true,
        description = "The expected current value.")
    @Nullable String value;

    @Option(names = "--absent", required = true, description = "The key must not exist.")
    boolean absent;
  }

  @Override
  public Integer call() {
    Bytes where = format.encoding.decode(key);
    Bytes what = format.readValue(value, context);
    Optional<Bytes> expected = Optional.ofNullable(expectation.value).map(format.encoding::decode);
    Optional<Duration> ttl = ttlOption.duration();
    Swap swap =
        cluster.withClient(
            context,
            client ->
                ttl.isEmpty()
                    ? client.compareAndSwap(where, expected, what)
                    : client.compareAndSwap(where, expected, what, ttl.get()));
    Map<String, @Nullable Object> json = format.json(where);
    json.put("swapped", swap.succeeded());
    json.put("revision", swap.revision());
    Table table = new Table("KEY", "SWAPPED", "REVISION");
    table.row(format.encoding.cell(where), swap.succeeded(), swap.revision());
    format.print(context, table, json, swap.succeeded());
    return swap.succeeded() ? ExitCode.OK : ExitCode.NEGATIVE;
  }
}

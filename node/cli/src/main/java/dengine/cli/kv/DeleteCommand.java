package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.Table;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "delete", description = "Delete a key. Succeeds even if the key does not exist.")
public final class DeleteCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  String key = "";

  @Option(
      names = "--prefix",
      description =
          "Atomically delete all keys with the prefix KEY, and print how many were deleted.")
  boolean prefix;

  @Override
  public Integer call() {
    Bytes where = format.encoding.decode(key);
    if (prefix) {
      return deleteAll(where);
    }
    long revision = cluster.withClient(context, client -> client.delete(where));
    format.printWrite(context, where, revision);
    return ExitCode.OK;
  }

  private int deleteAll(Bytes beginning) {
    if (beginning.length() == 0) {
      // What a shell makes of a variable that is not set.
      throw CommandException.usage(
          "an empty prefix would delete every key: specify a non-empty prefix");
    }
    Transaction deletion = Transaction.of(Operation.delete(KeyRange.prefix(beginning)));
    TransactionResult result = cluster.withClient(context, client -> client.commit(deletion));
    long deleted = result.removed().getFirst();
    long revision = result.revision();
    Table table = new Table("DELETED", "REVISION").row(deleted, revision);
    format.print(context, table, Json.object("revision", revision, "deleted", deleted), revision);
    return ExitCode.OK;
  }
}

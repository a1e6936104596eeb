package dengine.cli.kv;

import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.RangeResult;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.InputFiles;
import dengine.cli.context.PathCheck;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "txn",
    description = {
      "Run a transaction: check conditions, then read and write several keys atomically.",
      "The input has three parts, separated by empty lines: the conditions, the"
          + " operations to run if all are true, and the operations to run otherwise:",
      "",
      "  mod(\"leader\") = \"0\"",
      "",
      "  put leader me --ttl 10s",
      "",
      "  get leader",
      "",
      "If you label a part with a line 'then' or 'else', empty lines are ignored. Labels are"
          + " required if the success part is only a comment.",
      "",
      "A condition compares a key's value, version, create or mod (revision), or"
          + " lease, using =, !=, < or >. Values are compared as text, so \"9\" is greater"
          + " than \"10\". For a key that does not exist, the version, revisions and lease are 0."
          + " Exit code 1: a condition was false. Exit code 74: the transaction has run, but the"
          + " keys that it read do not fit into one response.",
      "",
      "Operations: put KEY VALUE and touch KEY (which keeps the value) accept --ttl"
          + " TIME or --lease ID; get KEY and delete KEY accept --prefix.",
      "",
      "Double quotes take Go's escapes, such as \\n and \\xff. Lines starting with # are comments."
    })
public final class TxnCommand extends ClusterCommand {

  private static final int MAX_KIBIBYTES = 64 << 10;

  @Mixin FormatOptions format = new FormatOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "The file containing the transaction, or - for standard input. Default: -.")
  Path file = Path.of("-");

  @Override
  public Integer call() throws IOException {
    Transaction transaction = TransactionText.parse(read(), format.encoding);
    TransactionResult result = cluster.withClient(context, client -> client.commit(transaction));
    List<KeyValue> found = found(transaction, result);
    switch (format.outputOr(OutputFormat.TABLE)) {
      case TABLE -> {
        String outcome = result.succeeded() ? "succeeded" : "failed";
        String removed =
            result.removed().isEmpty() ? "" : ", keys deleted by prefix: " + deleted(result);
        context.out().println(outcome + " at revision " + result.revision() + removed);
        if (!found.isEmpty()) {
          context.out().print(format.table(found, context));
        }
      }
      case JSON -> context.out().println(Json.of(json(result, found)));
      case VALUE -> found.forEach(each -> format.printValue(context, each.value()));
    }
    if (isTruncated(result)) {
      // Not exit code 1 or 3, after which a script would repeat the writes.
      throw new CommandException(
          ExitCode.NODE_STOPPED,
          ("the transaction ran its %s part at revision %d, but the keys that it read do not fit"
                  + " into one response; list them with 'dengine scan PREFIX'")
              .formatted(result.succeeded() ? "success" : "failure", result.revision()));
    }
    return result.succeeded() ? ExitCode.OK : ExitCode.NEGATIVE;
  }

  private Object json(TransactionResult result, List<KeyValue> found) {
    var json =
        Json.object(
            "succeeded", result.succeeded(),
            "revision", result.revision(),
            "found", found.stream().map(format::json).toList(),
            "deleted_by_prefix", deleted(result));
    if (isTruncated(result)) {
      json.put("more", true);
    }
    return json;
  }

  private static boolean isTruncated(TransactionResult result) {
    return result.ranges().stream().anyMatch(RangeResult::more);
  }

  /// What was read, in the order of the text.
  private static List<KeyValue> found(Transaction transaction, TransactionResult result) {
    List<KeyValue> found = new ArrayList<>();
    Iterator<Optional<KeyValue>> single = result.found().iterator();
    Iterator<RangeResult> ranges = result.ranges().iterator();
    for (Operation done :
        result.succeeded() ? transaction.operations() : transaction.alternatives()) {
      if (done instanceof Operation.Get) {
        single.next().ifPresent(found::add);
      } else if (done instanceof Operation.Query) {
        ranges.next().entries().forEach(entry -> found.add(entry.keyValue()));
      }
    }
    return found;
  }

  private static long deleted(TransactionResult result) {
    return result.removed().stream().mapToLong(Long::longValue).sum();
  }

  private String read() throws IOException {
    if (!InputFiles.isDash(file)) {
      PathCheck.file(file, "transaction");
    }
    return InputFiles.of(context).text(file, MAX_KIBIBYTES);
  }
}

package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeResult;
import dengine.api.Scan;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.cli.output.Table;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "scan", description = "Read keys in sorted order, all at the same revision.")
public final class ScanCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();
  @Mixin ReadOptions reads = new ReadOptions();

  @Option(
      names = {"-l", "--limit"},
      paramLabel = "N",
      description = "Maximum number of keys to print, 1 to 10000. Default: 1000.")
  int limit = 1000;

  @Option(names = "--from", paramLabel = "KEY", description = "Start at this key.")
  @Nullable String from;

  @Option(names = "--end", paramLabel = "KEY", description = "Stop before this key.")
  @Nullable String end;

  @Option(
      names = "--order",
      paramLabel = "BY",
      description =
          "Sort by key, value, version, create (creation revision) or mod (modification"
              + " revision). Default: key.")
  @Nullable Sorting order;

  @Option(names = "--reverse", description = "Sort in descending order.")
  boolean reverse;

  @Option(names = "--count", description = "Print only the number of keys.")
  boolean count;

  @Option(names = "--keys", description = "Print the keys without their values.")
  boolean keysOnly;

  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "The prefix. Default: all keys.")
  String prefix = "";

  /// What keys are sorted by, in the words that `dengine txn` has.
  enum Sorting {
    KEY(Order.KEY),
    VALUE(Order.VALUE),
    VERSION(Order.VERSION),
    CREATE(Order.CREATE_REVISION),
    MOD(Order.MOD_REVISION);

    private final Order order;

    Sorting(Order order) {
      this.order = order;
    }
  }

  @Override
  public Integer call() {
    Bytes beginning = format.encoding.decode(prefix);
    Optional<Bytes> start = Optional.ofNullable(from).map(format.encoding::decode);
    Scan scan = new Scan(beginning, start, limit, reads.policy);
    if (end != null || order != null || reverse || count || reads.revision != 0) {
      return query(range(KeyRange.prefix(beginning), start));
    }
    Page page = cluster.withClient(context, client -> reads.on(client).scan(scan));
    Map<String, @Nullable Object> more = Json.object();
    page.next().ifPresent(next -> format.putBytes(more, "next", next));
    print(page.revision(), page.entries(), more);
    page.next()
        .map(format.encoding::cell)
        .ifPresent(next -> context.report("there are more keys; continue with --from " + next));
    return ExitCode.OK;
  }

  /// The part of a range that the options leave.
  private KeyRange range(KeyRange all, Optional<Bytes> start) {
    Bytes first = start.filter(key -> key.compareTo(all.from()) > 0).orElse(all.from());
    Optional<Bytes> last =
        Optional.ofNullable(end).map(format.encoding::decode).filter(all::isBeforeEnd);
    KeyRange left = new KeyRange(first, last.or(all::to));
    if (!left.isBeforeEnd(first)) {
      throw CommandException.usage(
          "the range is empty: its end must come after " + format.encoding.cell(first));
    }
    return left;
  }

  private int query(KeyRange keys) {
    Order by = order == null ? Order.KEY : order.order;
    RangeQuery all =
        RangeQuery.of(keys).at(reads.revision).orderBy(by).limit(limit).policy(reads.policy);
    RangeQuery ordered = reverse ? all.reversed() : all;
    RangeQuery query = count ? ordered.countOnly() : keysOnly ? ordered.keysOnly() : ordered;
    RangeResult result = cluster.withClient(context, client -> reads.on(client).query(query));
    long read = reads.revision == 0 ? result.revision() : reads.revision;
    if (count) {
      printCount(read, result.count());
      return ExitCode.OK;
    }
    List<KeyValue> found = result.entries().stream().map(Entry::keyValue).toList();
    print(read, found, Json.object("count", result.count()));
    if (result.more()) {
      String more = found.size() < limit ? "the response size limit was reached" : "see --limit";
      context.report("showing " + found.size() + " of " + result.count() + " keys: " + more);
    }
    return ExitCode.OK;
  }

  private void printCount(long read, long number) {
    Table table = new Table("KEYS", "REVISION").row(number, read);
    format.print(context, table, Json.object("revision", read, "count", number), number);
  }

  /// @param more members of the JSON object
  private void print(long read, List<KeyValue> entries, Map<String, @Nullable Object> more) {
    switch (format.outputOr(OutputFormat.TABLE)) {
      case TABLE -> context.out().print(table(entries));
      case JSON -> {
        Map<String, @Nullable Object> object =
            Json.object(
                "revision",
                read,
                "entries",
                entries.stream().map(keysOnly ? format::jsonOfKey : format::json).toList());
        object.putAll(more);
        context.out().println(Json.of(object));
      }
      case VALUE -> entries.forEach(kv -> format.printValue(context, bare(kv)));
    }
  }

  private Table table(List<KeyValue> entries) {
    return keysOnly ? format.tableOfKeys(entries, context) : format.table(entries, context);
  }

  private Bytes bare(KeyValue entry) {
    return keysOnly ? entry.key() : entry.value();
  }
}

package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.Client;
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
import dengine.cli.output.Listing;
import dengine.cli.output.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "scan", description = "Read keys in sorted order, all at the same revision.")
public final class ScanCommand extends ClusterCommand {
  private static final int TERMINAL_KEYS = 1000;

  @Mixin FormatOptions format = new FormatOptions();
  @Mixin ReadOptions reads = new ReadOptions();

  @Option(
      names = {"-l", "--limit"},
      paramLabel = "N",
      description = "Maximum number of keys to print. Default: all, or 1000 on a terminal.")
  @Nullable Long limit;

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
    long maxKeys = Listing.limit(context, limit, TERMINAL_KEYS);
    Bytes beginning = format.encoding.decode(prefix);
    Optional<Bytes> start = Optional.ofNullable(from).map(format.encoding::decode);
    if (end != null || order != null || reverse || count || reads.revision != 0) {
      RangeQuery query = query(range(KeyRange.prefix(beginning), start));
      return cluster.withClient(
          context, it -> count ? count(reads.on(it), query) : list(reads.on(it), query, maxKeys));
    }
    Scan scan = new Scan(beginning, start, (int) Math.min(maxKeys, Scan.MAX_LIMIT), reads.policy);
    return cluster.withClient(context, client -> scan(reads.on(client), scan, maxKeys));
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

  private RangeQuery query(KeyRange keys) {
    Order by = order == null ? Order.KEY : order.order;
    RangeQuery all = RangeQuery.of(keys).at(reads.revision).orderBy(by).policy(reads.policy);
    RangeQuery ordered = reverse ? all.reversed() : all;
    return keysOnly ? ordered.keysOnly() : ordered;
  }

  private int count(Client client, RangeQuery query) {
    RangeResult result = client.query(query.countOnly());
    long read = reads.revision == 0 ? result.revision() : reads.revision;
    long number = result.count();
    Table table = new Table("KEYS", "REVISION").row(number, read);
    format.print(context, table, Json.object("revision", read, "count", number), number);
    return ExitCode.OK;
  }

  /// Prints a range, and says how many keys it has.
  private int list(Client client, RangeQuery query, long maxKeys) {
    KeyPages pages = new KeyPages(client, query, maxKeys);
    Listing<KeyValue> keys = listing(pages.revision());
    forEach(pages, keys::add);
    keys.finish(Json.object("count", pages.count()));
    if (keys.size() < pages.count()) {
      context.report("showing " + keys.size() + " of " + pages.count() + " keys: see --limit");
    }
    return ExitCode.OK;
  }

  /// Prints a prefix, and says where it continues. It tries a single page first, because the node
  /// then need not count all keys with the prefix.
  private int scan(Client client, Scan scan, long maxKeys) {
    Page page = client.scan(scan);
    if (page.next().isEmpty() || page.entries().size() == maxKeys) {
      Listing<KeyValue> keys = listing(page.revision());
      keys.add(page.entries());
      return finish(keys, page.next());
    }
    RangeQuery query = query(range(KeyRange.prefix(scan.prefix()), scan.from()));
    KeyPages pages = new KeyPages(client, query, maxKeys == Long.MAX_VALUE ? maxKeys : maxKeys + 1);
    Listing<KeyValue> keys = listing(pages.revision());
    List<KeyValue> beyond = new ArrayList<>();
    forEach(
        pages,
        some -> {
          int fitting = (int) Math.min(some.size(), maxKeys - keys.size());
          keys.add(some.subList(0, fitting));
          beyond.addAll(some.subList(fitting, some.size()));
        });
    return finish(keys, beyond.stream().findFirst().map(KeyValue::key));
  }

  private Listing<KeyValue> listing(long revision) {
    Listing<KeyValue> keys = format.listing(context, keysOnly);
    keys.nestIn(Json.object("revision", revision), "entries");
    return keys;
  }

  private static void forEach(KeyPages pages, Consumer<List<KeyValue>> sink) {
    pages.forEach(
        entries -> sink.accept(entries.stream().map(Entry::keyValue).toList()),
        why -> {
          throw KeyPages.inconsistent(
              "the list is incomplete: " + why,
              "or use 'dengine export --allow-inconsistent' if one revision is not needed");
        });
  }

  private int finish(Listing<KeyValue> keys, Optional<Bytes> next) {
    Map<String, @Nullable Object> more = Json.object();
    next.ifPresent(key -> format.putBytes(more, "next", key));
    keys.finish(more);
    next.map(format.encoding::cell)
        .ifPresent(key -> context.report("there are more keys; continue with --from " + key));
    return ExitCode.OK;
  }
}

package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.RangeQuery;
import dengine.api.Values;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ExitCode;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "get",
    description = {
      "Read one or more keys, all at the same revision.",
      "Exit code 1: at least one key does not exist."
    })
public final class GetCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();
  @Mixin ReadOptions reads = new ReadOptions();

  @Parameters(arity = "1..*", paramLabel = "KEY", description = "The keys.")
  List<String> keys = new ArrayList<>();

  @Override
  public Integer call() {
    List<Bytes> wanted = keys.stream().map(format.encoding::decode).toList();
    Values values = cluster.withClient(context, client -> read(reads.on(client), wanted));
    List<KeyValue> found = values.values().stream().flatMap(Optional::stream).toList();
    switch (format.outputOr(OutputFormat.VALUE)) {
      case TABLE -> context.out().print(format.table(found, context));
      case JSON -> context.out().println(Json.of(json(values.revision(), found)));
      case VALUE -> found.forEach(kv -> format.printValue(context, kv.value()));
    }
    return reportMissing(wanted, values) ? ExitCode.NEGATIVE : ExitCode.OK;
  }

  private Values read(Client client, List<Bytes> wanted) {
    if (reads.revision == 0) {
      return client.getMany(wanted, reads.policy);
    }
    List<Optional<KeyValue>> found = new ArrayList<>();
    for (Bytes key : wanted) {
      RangeQuery query = RangeQuery.of(KeyRange.only(key)).at(reads.revision).policy(reads.policy);
      found.add(client.query(query).entries().stream().findFirst().map(Entry::keyValue));
    }
    return new Values(reads.revision, found);
  }

  private Map<String, @Nullable Object> json(long revision, List<KeyValue> found) {
    return Json.object("revision", revision, "entries", found.stream().map(format::json).toList());
  }

  private boolean reportMissing(List<Bytes> wanted, Values values) {
    boolean missing = false;
    for (int i = 0; i < wanted.size(); i++) {
      if (values.values().get(i).isEmpty()) {
        missing = true;
        context.report("key " + format.encoding.cell(wanted.get(i)) + " not found");
      }
    }
    return missing;
  }
}

package dengine.cli.etcd;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.InputFiles;
import dengine.cli.context.PathCheck;
import dengine.cli.export.ExportFile;
import dengine.cli.export.KeyImport;
import dengine.cli.export.KeyRecord;
import dengine.cli.output.Encoding;
import dengine.cli.output.Json;
import dengine.cli.output.OutputOption;
import dengine.cli.storage.NewMemberOptions;
import dengine.cli.storage.RevisionGap;
import dengine.etcd.bolt.BoltFile;
import dengine.etcd.call.LeaseIds;
import dengine.proto.etcd.KeyValue;
import dengine.storage.NewDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = {
      "Import keys from a file that 'dengine export' or 'etcdctl snapshot save' wrote.",
      "The JSON output of 'etcdctl get' works too. That of 'dengine scan' and 'dengine get' needs"
          + " --no-ttl.",
      "With --dir and an etcd snapshot, create the data directory of the first node of a new"
          + " cluster, as 'snapshot restore' does. Keys keep their revisions, and new revisions"
          + " and fencing tokens continue above etcd's. Use this to replace an etcd cluster.",
      "Without --dir, copy the keys into a running cluster, where they get new"
          + " revisions. Either way, locks keep their order and leases restart with their"
          + " full TTL.",
      "Exit code 1: not all keys were copied; the message says how many."
    })
public final class ImportCommand extends ClusterCommand {

  @Mixin OutputOption output = new OutputOption();

  @Parameters(paramLabel = "FILE", description = "The file, or - for standard input.")
  Path file = Path.of("");

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Import only keys with this prefix.")
  String prefix = "";

  @Option(
      names = "--replace",
      description =
          "Overwrite existing keys. By default, the import stops at the first key that"
              + " already exists.")
  boolean replace;

  @Option(
      names = "--encoding",
      paramLabel = "ENCODING",
      description =
          "Encoding of keys and values in JSON that does not declare one: utf8, hex or base64."
              + " Default: utf8.")
  @Nullable Encoding encoding;

  @Option(
      names = "--no-ttl",
      description =
          "Accept the JSON output of get, scan and txn, which does not record TTLs or leases. Its"
              + " keys become permanent.")
  boolean allowsUnknownTtls;

  @ArgGroup(exclusive = false)
  @Nullable NewMemberOptions member;

  @Mixin RevisionGap gap = new RevisionGap();

  @Mixin ImportProtection protection = new ImportProtection();

  @Override
  public Integer call() {
    if (member == null && gap.isExplicit()) {
      throw CommandException.usage(
          "--bump-revision needs --dir: a running cluster cannot skip revisions");
    }
    if (member != null && replace) {
      throw CommandException.usage("--replace cannot be used with --dir");
    }
    protection.checkOptions(member != null);
    String name = InputFiles.isDash(file) ? "standard input" : file.toString();
    Path path = InputFiles.of(context).seekable(file);
    PathCheck.file(path, "file");
    try {
      return importFile(path, name);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot import " + name + ": " + PathCheck.text(e), e);
    }
  }

  private int importFile(Path path, String name) throws IOException {
    if (Files.size(path) == 0) {
      throw new CommandException(ExitCode.NODE_STOPPED, name + " is empty; nothing was imported");
    }
    ExportFile export =
        new ExportFile(path, name, Encoding.UTF8.decode(prefix), encoding, allowsUnknownTtls);
    if (!export.isText()) {
      return importSnapshot(path, name);
    }
    int keys = export.validate(this::warn);
    if (member != null) {
      throw CommandException.usage(
          "--dir requires an etcd snapshot; import JSON into a running cluster");
    }
    Map<String, @Nullable Object> counts =
        write(new KeyImport.Source(keys, export::forEach, false));
    output.print(context, counts);
    if (counts.get("leases") instanceof Integer leases && leases > 0) {
      warn(
          "keys with leases have new revisions. If they are locks from another cluster, restart"
              + " their clients and reset stored fencing tokens");
    }
    return ExitCode.OK;
  }

  private void warn(String warning) {
    context.report("warning: " + warning);
  }

  private Map<String, @Nullable Object> write(KeyImport.Source source) {
    return cluster.withClient(
        context, client -> new KeyImport(client, source, replace, this::warn).run());
  }

  private int importSnapshot(Path path, String name) throws IOException {
    ByteString start = ByteString.copyFromUtf8(prefix);
    try {
      EtcdSnapshot snapshot = EtcdSnapshot.open(path, key -> key.startsWith(start));
      output.print(context, member == null ? copy(snapshot) : create(member, snapshot));
      snapshot.replacedLeaseIds().forEach(this::warnOfNewLeaseId);
      return ExitCode.OK;
    } catch (BoltFile.CorruptFileException corrupt) {
      throw new CommandException(
          ExitCode.NODE_STOPPED,
          name
              + " cannot be read ("
              + corrupt.getMessage()
              + "): expected uncompressed JSON in UTF-8, or a file from"
              + " 'etcdctl snapshot save'. For a d-engine backup, use 'dengine snapshot restore';"
              + " for a running etcd, use 'etcdctl make-mirror'");
    }
  }

  private void warnOfNewLeaseId(long old, long id) {
    if (id == LeaseIds.stored(old)) {
      return; // its holder can still renew it under the old id
    }
    context.report(
        ("warning: lease %x has a negative id and becomes lease %x. Its keys"
                + " expire unless a client renews the new id")
            .formatted(old, id));
  }

  private Map<String, @Nullable Object> create(NewMemberOptions options, EtcdSnapshot snapshot) {
    NewDirectory.Founding founding = options.founding(context);
    long skipped = gap.after(snapshot.revision(), Instant.now());
    ImportedState state =
        new ImportedState(snapshot, protection.passwordFor(snapshot, context), skipped);
    Map<String, @Nullable Object> facts =
        Json.object("keys", snapshot.size(), "leases", state.leases());
    List<String> limits = state.raisedLimits();
    facts.putAll(options.create(context, founding, limits, state::create));
    if (!limits.isEmpty()) {
      context.report(
          "warning: some keys or values exceed the default limits. Start every"
              + " node with at least "
              + String.join(", ", limits));
    }
    return facts;
  }

  private Map<String, @Nullable Object> copy(EtcdSnapshot snapshot) {
    protection.checkCluster(snapshot, cluster, context);
    Map<Long, Long> leases = snapshot.leases();
    Consumer<Consumer<KeyRecord>> reader =
        action -> snapshot.forEach(found -> action.accept(record(found, leases)));
    Map<String, @Nullable Object> counts =
        write(new KeyImport.Source(snapshot.size(), reader, true));
    context.report(
        ("warning: the keys have new revisions, unrelated to etcd's (%d). Restart"
                + " etcd's clients and reset stored fencing tokens, or import into a new"
                + " cluster with --dir, which continues above etcd's revisions")
            .formatted(snapshot.revision()));
    return counts;
  }

  private static KeyRecord record(KeyValue found, Map<Long, Long> leaseSeconds) {
    return new KeyRecord(
        Bytes.wrap(found.getKey().toByteArray()),
        Bytes.wrap(found.getValue().toByteArray()),
        Duration.ofSeconds(leaseSeconds.getOrDefault(found.getLease(), 0L)),
        leaseSeconds.containsKey(found.getLease()) ? found.getLease() : 0,
        found.getCreateRevision());
  }
}

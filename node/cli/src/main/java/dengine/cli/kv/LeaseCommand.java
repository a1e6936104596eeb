package dengine.cli.kv;

import dengine.api.Client;
import dengine.api.LeaseStatus;
import dengine.api.Leases;
import dengine.api.NotFoundException;
import dengine.cli.context.CliCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import dengine.cli.context.SignalHandling;
import dengine.cli.context.TimeWithUnit;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.cli.output.OutputOption;
import dengine.cli.output.Table;
import dengine.recipes.KeptLease;
import dengine.server.config.Durations;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `lease` command, which grants, renews, revokes and lists key leases.
@Command(
    name = "lease",
    description = {
      "Manage leases. When a lease expires or is revoked, all its keys are deleted.",
      "'dengine put --lease ID' attaches a key to a lease. IDs are hexadecimal. Exit"
          + " code 1: the lease does not exist, or has expired."
    })
public final class LeaseCommand extends CliCommand {

  private static final String ID = "ID";

  @Command(name = "grant", description = "Grant a lease and print its id.")
  int grant(
      @Parameters(
              paramLabel = "TTL",
              description = "The time to live after each renewal, such as 500ms, 10s or 48h.")
          String ttl,
      @Option(
              names = "--id",
              paramLabel = ID,
              description = "The lease id. Default: a generated id.")
          @Nullable String id,
      @Mixin ConnectionOptions cluster,
      @Mixin OutputOption output) {
    Duration time = TimeWithUnit.parse("TTL", ttl);
    long chosen = id == null ? 0 : LeaseId.parse(id);
    LeaseStatus lease =
        cluster.withClient(
            context,
            client ->
                id == null ? client.leases().grant(time) : client.leases().grant(chosen, time));
    String granted = LeaseId.text(lease.id());
    output.format.print(
        context,
        new Table("LEASE", "TTL").row(granted, Durations.text(lease.timeToLive())),
        Json.object("lease", granted, "ttl_ms", lease.timeToLive().toMillis()),
        List.of(granted));
    return ExitCode.OK;
  }

  @Command(name = "renew", description = "Renew a lease once, resetting its TTL.")
  int renew(
      @Parameters(paramLabel = ID, description = "The lease id.") String id,
      @Mixin ConnectionOptions cluster) {
    return change(cluster, id, "renewed", Leases::renew);
  }

  @Command(name = "revoke", description = "Revoke a lease and delete its keys.")
  int revoke(
      @Parameters(paramLabel = ID, description = "The lease id.") String id,
      @Mixin ConnectionOptions cluster) {
    return change(cluster, id, "revoked", Leases::revoke);
  }

  private int change(
      ConnectionOptions cluster, String id, String done, ObjLongConsumer<Leases> whatToDo) {
    long lease = LeaseId.parse(id);
    try {
      cluster.withClient(
          context,
          client -> {
            whatToDo.accept(client.leases(), lease);
            return ExitCode.OK;
          });
    } catch (NotFoundException ended) {
      throw negative(ended);
    }
    context.out().println("lease " + LeaseId.text(lease) + " " + done);
    return ExitCode.OK;
  }

  @Command(name = "status", description = "Show a lease's remaining TTL and its keys.")
  int status(
      @Parameters(paramLabel = ID, description = "The lease id.") String id,
      @Mixin ConnectionOptions cluster,
      @Mixin FormatOptions format) {
    long wanted = LeaseId.parse(id);
    LeaseStatus lease =
        cluster
            .withClient(context, client -> client.leases().status(wanted))
            .orElseThrow(() -> negative(NotFoundException.lease(wanted)));
    switch (format.outputOr(OutputFormat.TABLE)) {
      case TABLE -> {
        context.out().print(table(List.of(lease)));
        if (!lease.keys().isEmpty()) {
          context.out().println();
          context.out().print(keys(lease, format));
        }
      }
      case JSON -> {
        Map<String, @Nullable Object> object = json(lease);
        object.put("keys", lease.keys().stream().map(format::json).toList());
        context.out().println(Json.of(object));
      }
      case VALUE -> lease.keys().forEach(key -> format.printValue(context, key));
    }
    return ExitCode.OK;
  }

  private static CommandException negative(NotFoundException ended) {
    return new CommandException(ExitCode.NEGATIVE, String.valueOf(ended.getMessage()));
  }

  private Table keys(LeaseStatus lease, FormatOptions format) {
    Table table = new Table("KEY");
    lease.keys().forEach(key -> table.row(format.encoding.cell(key)));
    return table.within(FormatOptions.width(context), "KEY");
  }

  @Command(name = "list", description = "List all leases.")
  int list(@Mixin ConnectionOptions cluster, @Mixin OutputOption output) {
    List<LeaseStatus> leases = cluster.withClient(context, client -> client.leases().list());
    output.format.print(
        context,
        table(leases),
        leases.stream().map(LeaseCommand::json).toList(),
        leases.stream().map(lease -> LeaseId.text(lease.id())).toList());
    return ExitCode.OK;
  }

  private static Table table(List<LeaseStatus> leases) {
    Table table = new Table("LEASE", "TTL", "REMAINING");
    for (LeaseStatus lease : leases) {
      table.row(
          LeaseId.text(lease.id()), Durations.text(lease.timeToLive()), rounded(lease.remaining()));
    }
    return table;
  }

  /// A remaining time for people to read.
  static String rounded(Duration left) {
    return Durations.text(left.toSeconds() > 0 ? left.truncatedTo(ChronoUnit.SECONDS) : left);
  }

  private static Map<String, @Nullable Object> json(LeaseStatus lease) {
    return Json.object(
        "lease", LeaseId.text(lease.id()),
        "ttl_ms", lease.timeToLive().toMillis(),
        "remaining_ms", lease.remaining().toMillis());
  }

  @Command(
      name = "keep",
      description = {
        "Keep a lease alive until interrupted, and then revoke it.",
        "If the command crashes or is killed, the lease expires after its TTL. Exit"
            + " code 1: the lease expired or was revoked."
      })
  int keep(
      @Parameters(paramLabel = ID, description = "The lease id.") String id,
      @Mixin ConnectionOptions cluster) {
    long wanted = LeaseId.parse(id);
    return SignalHandling.interrupting(
        ExitCode.OK, () -> cluster.withClient(context, client -> keep(client, wanted)));
  }

  private int keep(Client client, long id) {
    CountDownLatch lost = new CountDownLatch(1);
    try (KeptLease lease = KeptLease.of(client, id)) {
      lease.onLost(lost::countDown);
      context.out().println("keeping " + lease + " until interrupted");
      context.out().flush();
      lost.await();
      throw new CommandException(
          ExitCode.NEGATIVE, lease + " has ended: it was revoked, or could not be renewed in time");
    } catch (NotFoundException ended) {
      throw negative(ended);
    } catch (InterruptedException signal) {
      return ExitCode.OK;
    }
  }
}

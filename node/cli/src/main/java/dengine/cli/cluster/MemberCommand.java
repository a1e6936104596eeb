package dengine.cli.cluster;

import dengine.api.Admin;
import dengine.api.ClusterMember;
import dengine.api.ClusterMembership;
import dengine.api.NewMember;
import dengine.api.Replacement;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Json;
import dengine.cli.output.OutputOption;
import dengine.cli.output.Table;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "member",
    description = "Show and change the members of the cluster.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      MemberCommand.ListMembers.class,
      MemberCommand.Add.class,
      MemberCommand.Promote.class,
      MemberCommand.Demote.class,
      MemberCommand.Remove.class,
      MemberCommand.Replace.class,
      MemberCommand.Readdress.class,
    })
public final class MemberCommand {

  /// The options and the output that all subcommands share.
  abstract static class Subcommand extends ClusterCommand {

    @Mixin OutputOption output = new OutputOption();

    /// Changes the members and prints the index of the configuration.
    int change(ToLongFunction<Admin> change) {
      long index = cluster.withAdmin(context, change::applyAsLong);
      Table table = new Table("INDEX").row(index);
      output.format.print(context, table, Json.object("index", index), List.of(index));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "list",
      description = "List the members with their address, voting status, lag and last contact.")
  static final class ListMembers extends Subcommand {
    @Override
    public Integer call() {
      ClusterMembership members = cluster.withAdmin(context, Admin::listMembers);
      List<Integer> ids = members.members().stream().map(ClusterMember::id).toList();
      output.format.print(context, table(members), json(members), ids);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "add",
      description = {
        "Add a node as a learner. It is promoted to voter once it has caught up.",
        "Not needed for a node that is started with the setting cluster.join."
      })
  static final class Add extends Subcommand {
    @Parameters(index = "0", paramLabel = "ID", description = "The node's id.")
    int id;

    @Parameters(
        index = "1",
        paramLabel = "HOST:PORT",
        description = "The address at which the other members reach the node.")
    String address = "";

    @Option(
        names = "--read-only",
        description = "Keep the node as a learner: it is never promoted.")
    boolean readOnly;

    @Override
    public Integer call() {
      NewMember member = new NewMember(id, ConnectionOptions.address(address), readOnly, 0, 0);
      return change(admin -> admin.add(member));
    }
  }

  @Command(
      name = "promote",
      description = "Promote learners to voters in a single membership change.")
  static final class Promote extends Subcommand {
    @Parameters(arity = "1..*", paramLabel = "ID", description = "The learners' ids.")
    List<Integer> ids = List.of();

    @Override
    public Integer call() {
      return change(admin -> admin.promote(ids));
    }
  }

  @Command(
      name = "demote",
      description = "Demote a voter to a learner. It stays a learner until you promote it.")
  static final class Demote extends Subcommand {
    @Parameters(paramLabel = "ID", description = "The voter's id.")
    int id;

    @Override
    public Integer call() {
      return change(admin -> admin.demote(id));
    }
  }

  @Command(name = "remove", description = "Remove members in a single membership change.")
  static final class Remove extends Subcommand {
    @Parameters(arity = "1..*", paramLabel = "ID", description = "The members' ids.")
    List<Integer> ids = List.of();

    @Override
    public Integer call() {
      return change(admin -> admin.remove(ids));
    }
  }

  @Command(
      name = "replace",
      description = {
        "Replace a member, running or not, with a new node. Returns when the new node is a voter.",
        "Exit code 1: the replacement did not finish within --timeout. It continues in"
            + " the background."
      })
  static final class Replace extends Subcommand {
    @Parameters(index = "0", paramLabel = "OLD", description = "The id of the member to replace.")
    int oldId;

    @Parameters(index = "1", paramLabel = "NEW", description = "The id of the new node.")
    int newId;

    @Parameters(
        index = "2",
        paramLabel = "HOST:PORT",
        description = "The address at which the other members reach the new node.")
    String address = "";

    @Override
    public Integer call() {
      String where = ConnectionOptions.address(address);
      Replacement replaced =
          cluster.withAdmin(context, admin -> admin.replace(oldId, newId, where));
      ClusterMembership members = replaced.membership();
      Map<String, @Nullable Object> json = json(members);
      json.put("complete", replaced.complete());
      output.format.print(context, table(members), json, List.of(replaced.complete()));
      if (!replaced.complete()) {
        context.report(
            "node "
                + newId
                + " is catching up; node "
                + oldId
                + " keeps its vote until then. The replacement continues in the background: see"
                + " 'dengine member list'");
      }
      return replaced.complete() ? ExitCode.OK : ExitCode.NEGATIVE;
    }
  }

  @Command(name = "readdress", description = "Change the address of a member.")
  static final class Readdress extends Subcommand {
    @Parameters(index = "0", paramLabel = "ID", description = "The member's id.")
    int id;

    @Parameters(index = "1", paramLabel = "HOST:PORT", description = "The new address.")
    String address = "";

    @Override
    public Integer call() {
      String where = ConnectionOptions.address(address);
      return change(admin -> admin.readdress(id, where));
    }
  }

  private static Table table(ClusterMembership members) {
    Table table = new Table("NODE", "ADDRESS", "STANDING", "LAG", "CONTACT", "REPLACES");
    for (ClusterMember member : members.members()) {
      table.row(
          member.id(),
          member.address().isEmpty() ? "?" : member.address(),
          standing(member, members.leader()),
          member.lag().isPresent() ? member.lag().getAsLong() : "?",
          contact(member),
          member.replaces() == 0 ? "-" : member.replaces());
    }
    return table;
  }

  private static String contact(ClusterMember member) {
    if (member.silentMillis().isEmpty()) {
      return "?"; // only a leader knows
    }
    long millis = member.silentMillis().getAsLong();
    return millis == 0 ? "-" : "silent for " + span(millis);
  }

  private static String span(long millis) {
    Duration time = Duration.ofMillis(millis);
    if (time.compareTo(Duration.ofSeconds(1)) < 0) {
      return millis + " ms";
    }
    if (time.compareTo(Duration.ofMinutes(2)) < 0) {
      return time.toSeconds() + " s";
    }
    return time.compareTo(Duration.ofHours(2)) < 0
        ? time.toMinutes() + " min"
        : time.toHours() + " h";
  }

  private static String standing(ClusterMember member, int leader) {
    if (member.id() == leader) {
      return "leader";
    }
    String standing = member.standing().name().toLowerCase(Locale.ROOT);
    return member.readOnly() ? standing + " (read-only)" : standing;
  }

  private static Map<String, @Nullable Object> json(ClusterMembership members) {
    return Json.object(
        "index", members.index(),
        "committed", members.committed(),
        "joint", members.isJoint(),
        "leader", members.leader() == 0 ? null : members.leader(),
        "members", members.members().stream().map(MemberCommand::json).toList());
  }

  private static Map<String, @Nullable Object> json(ClusterMember member) {
    Map<String, @Nullable Object> object =
        Json.object(
            "id", member.id(),
            "address", member.address(),
            "standing", member.standing().name().toLowerCase(Locale.ROOT),
            "read_only", member.readOnly(),
            "incarnation",
                member.incarnation() == 0 ? null : Long.toHexString(member.incarnation()));
    if (member.replaces() != 0) {
      object.put("replaces", member.replaces());
    }
    member.lag().ifPresent(lag -> object.put("lag", lag));
    member.silentMillis().ifPresent(millis -> object.put("silent_ms", millis));
    return object;
  }
}

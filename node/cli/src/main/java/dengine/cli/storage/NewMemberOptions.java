package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.cli.output.Json;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Membership;
import dengine.server.config.ClusterMember;
import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import dengine.storage.NewDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that describe one member of a new cluster whose data directory a command writes.
public final class NewMemberOptions {

  @Option(
      names = "--dir",
      required = true,
      paramLabel = "DIR",
      description = "The new data directory; must not contain the files of a node.")
  Path directory = Path.of("");

  @Option(names = "--node-id", paramLabel = "N", description = "The node's id. Default: 1.")
  int nodeId = 1;

  @Option(
      names = "--members",
      required = true,
      paramLabel = "ID=HOST:PORT[,...]",
      description = "All members of the new cluster.")
  String members = "";

  @Option(
      names = "--cluster-id",
      paramLabel = "HEX",
      description =
          "The new cluster's id, which must not have been used before. Several members need an"
              + " id from 'dengine snapshot cluster-id' that is less than 24 hours old. "
              + "Default for a single member: a random id.")
  @Nullable String clusterId;

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = StartInstructions.CONFIG_HELP)
  @Nullable Path config;

  /// Has `writer` create the directory.
  ///
  /// @param founding from [#founding]
  /// @param settings what the node needs beyond the defaults, each as `name=value`
  /// @return what to print, including the command that starts the node
  public Map<String, @Nullable Object> create(
      CommandContext context,
      NewDirectory.Founding founding,
      List<String> settings,
      BiConsumer<Path, NewDirectory.Founding> writer) {
    var start = new StartInstructions(context, config, directory, founding, settings);
    writer.accept(directory, founding);
    Map<String, @Nullable Object> facts = describe(founding);
    facts.put("start_with", start.withSeparateBackups().report());
    return facts;
  }

  /// Checks the options, and returns the node and cluster that they describe.
  public NewDirectory.Founding founding(RevisionGap gap) {
    List<ClusterMember> all = parseMembers();
    if (clusterId == null && all.size() > 1) {
      throw CommandException.usage(
          "--cluster-id is required with several members; "
              + RestoreTime.suggestion(Instant.now()));
    }
    long cluster = clusterId == null ? NewCluster.randomId() : parseClusterId(clusterId);
    TreeMap<Integer, Membership.Member> details = new TreeMap<>();
    all.forEach(
        member ->
            details.put(
                member.id(), new Membership.Member(member.address().toString(), 0, false, 0)));
    Membership membership = Membership.of(details.keySet()).withDetails(details);
    PathCheck.toBeMade(directory);
    var founding =
        new NewDirectory.Founding(
            new MetaStore.Identity(cluster, nodeId), NewCluster.randomId(), membership);
    if (!gap.isOff()) {
      UsedClusterIds.rejectIfInDirectories(directory, founding);
    }
    return founding;
  }

  /// The error for a restore into a directory that is not empty. Without a node's identity, the
  /// file in the way may be the user's own, so the original exception names it.
  RuntimeException directoryInUse(StorageException.NotEmpty notEmpty) {
    if (!Files.exists(directory.resolve("IDENTITY"))) {
      return notEmpty;
    }
    return new CommandException(
        ExitCode.NODE_STOPPED,
        "directory "
            + directory
            + " holds the data of a node; nothing was restored: stop that node and move the"
            + " directory aside, or choose another --dir");
  }

  /// What to print about the new directory.
  Map<String, @Nullable Object> describe(NewDirectory.Founding founding) {
    return Json.object(
        "dir",
        directory.toString(),
        "node_id",
        nodeId,
        "cluster_id",
        Long.toHexString(founding.owner().clusterId()));
  }

  /// The members of the new cluster, all of them voters.
  private List<ClusterMember> parseMembers() {
    List<ClusterMember> parsed;
    try {
      parsed =
          ServerConfig.builder()
              .set("cluster.node_id", Integer.toString(nodeId))
              .set("cluster.initial_cluster", members, "--members")
              .build()
              .members();
    } catch (ConfigException e) {
      throw CommandException.usage(String.valueOf(e.getMessage()));
    }
    if (parsed.stream().anyMatch(ClusterMember::learner)) {
      throw CommandException.usage(
          "--members " + members + ": add learners later, when the cluster is running");
    }
    return parsed;
  }

  private static long parseClusterId(String hex) {
    try {
      long id = Long.parseUnsignedLong(hex, 16);
      if (id != 0) {
        return id;
      }
    } catch (NumberFormatException e) {
      // Reported below, like 0.
    }
    throw CommandException.usage(
        "--cluster-id " + hex + ": permitted: 1 to 16 hexadecimal digits, not all 0");
  }
}

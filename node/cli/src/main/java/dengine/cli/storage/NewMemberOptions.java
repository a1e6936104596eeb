package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.cli.output.Json;
import dengine.engine.spi.StorageException;
import dengine.server.config.ClusterMember;
import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import dengine.storage.NewDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that describe the first node of a new cluster, whose data directory a command
/// writes.
public final class NewMemberOptions {

  @Option(
      names = "--dir",
      required = true,
      paramLabel = "DIR",
      description = "The new data directory; must not contain the files of a node.")
  Path directory = Path.of("");

  @Option(
      names = "--node-id",
      paramLabel = "N",
      description = "The node's id. Default: the one in --members or in the configuration, or 1.")
  @Nullable Integer nodeId;

  @Option(
      names = "--members",
      paramLabel = "ID=HOST:PORT",
      description =
          "Another address for the node, as in a restore drill. Only one member is permitted."
              + " Default: the address in its settings.")
  @Nullable String members;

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
    NewCluster.reportNextSteps(context, directory, founding);
    Map<String, @Nullable Object> facts = describe(founding);
    facts.put("start_with", start.withSeparateBackups().report());
    return facts;
  }

  /// Checks the options, and returns the node and cluster that they describe.
  public NewDirectory.Founding founding(CommandContext context) {
    if (nodeId != null && nodeId < 1) {
      throw CommandException.usage("--node-id " + nodeId + ": permitted: 1 or more");
    }
    PathCheck.toBeMade(directory);
    if (members == null) {
      return NewCluster.founding(
          nodeId == null ? StartInstructions.configuredId(context, config) : nodeId, "");
    }
    ClusterMember only = parseMember(members);
    return NewCluster.founding(only.id(), only.address().toString());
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
        founding.owner().nodeId(),
        "cluster_id",
        Long.toHexString(founding.owner().clusterId()));
  }

  private ClusterMember parseMember(String list) {
    String first = list.strip().replaceFirst("(?s)\\D.*", "");
    String id = nodeId != null ? nodeId.toString() : first.isEmpty() ? "1" : first;
    List<ClusterMember> parsed;
    try {
      parsed =
          ServerConfig.builder()
              .set("cluster.node_id", id, "--node-id")
              .set("cluster.initial_cluster", list, "--members")
              .build()
              .members();
    } catch (ConfigException e) {
      throw CommandException.usage(String.valueOf(e.getMessage()));
    }
    if (parsed.size() > 1) {
      throw CommandException.usage(
          "--members lists several members, but only one node gets the data; nothing was done."
              + " Omit --members, and run this command for the first member only. Start it with its"
              + " usual settings, and the others with empty data directories");
    }
    return parsed.getFirst();
  }
}

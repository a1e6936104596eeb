package dengine.cli.storage;

import dengine.api.Snapshot;
import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.cli.output.Json;
import dengine.cli.output.OutputOption;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StorageException;
import dengine.raft.Membership;
import dengine.server.config.ClusterMember;
import dengine.server.config.ConfigException;
import dengine.server.config.ServerConfig;
import dengine.storage.Disk;
import dengine.storage.NewDirectory;
import dengine.storage.SnapshotFile;
import dengine.storage.StorageOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "snapshot",
    description = "Take, save, verify and restore snapshots.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      SnapshotCommand.Create.class,
      SnapshotCommand.Save.class,
      SnapshotCommand.Verify.class,
      SnapshotCommand.Restore.class,
    })
public final class SnapshotCommand {

  private static final String ANY_NODE =
      "Accept the snapshot of any node, even if it does not lead. It may be old.";

  @Command(
      name = "create",
      description = {
        "Make the leader take a snapshot of its present state.",
        "The snapshot stays in the leader's data directory; 'save' makes a backup. There is no time"
            + " limit without --timeout."
      })
  static final class Create implements Callable<Integer> {
    private final CommandContext context;
    @Mixin ConnectionOptions cluster = new ConnectionOptions();
    @Mixin OutputOption output = new OutputOption();

    @Option(names = "--any-node", description = ANY_NODE)
    boolean anyNode;

    Create(CommandContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      Snapshot taken =
          cluster.withConnection(
              context,
              connection ->
                  new SnapshotSaver(connection, context.err(), cluster.explicitTimeout(), anyNode)
                      .create());
      print(taken, output, context);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "save",
      description = {
        "Make the leader take a snapshot, and save it to a file. The file appears only when it is"
            + " complete.",
        "An interrupted transfer is started again, up to three times in all. There is no time limit"
            + " without --timeout, as long as data arrives."
      })
  static final class Save implements Callable<Integer> {
    private final CommandContext context;
    @Mixin ConnectionOptions cluster = new ConnectionOptions();
    @Mixin OutputOption output = new OutputOption();

    @Parameters(paramLabel = "FILE", description = "The new file; must not exist.")
    Path file = Path.of("");

    @Option(
        names = "--existing",
        description = "Save the leader's newest snapshot instead of taking one.")
    boolean existing;

    @Option(names = "--any-node", description = ANY_NODE)
    boolean anyNode;

    Save(CommandContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (Files.exists(file)) {
        throw new CommandException(
            ExitCode.USAGE, file + " exists; nothing was done: choose another name");
      }
      Optional<Duration> timeout = cluster.explicitTimeout();
      BackupFile.abandoned(file)
          .forEach(
              part ->
                  context
                      .err()
                      .println(
                          "dengine: warning: "
                              + part
                              + " was left by a save that was killed: delete it, unless that save"
                              + " still runs"));
      try (BackupFile backup = BackupFile.create(file)) {
        Snapshot saved =
            cluster.withConnection(
                context,
                connection ->
                    new SnapshotSaver(connection, context.err(), timeout, anyNode)
                        .save(backup, existing));
        backup.finish();
        print(saved, output, context);
      }
      return ExitCode.OK;
    }
  }

  @Command(name = "verify", description = "Check every byte of a backup or snapshot file.")
  static final class Verify implements Callable<Integer> {
    private final CommandContext context;
    @Mixin OutputOption output = new OutputOption();

    @Parameters(paramLabel = "FILE", description = "The file.")
    Path file = Path.of("");

    Verify(CommandContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      PathCheck.file(file, "backup");
      try (SnapshotFile snapshot = SnapshotFile.open(Disk.system(), file)) {
        snapshot.verify();
        output.print(context, description(snapshot));
      } catch (StorageException.Corrupt e) {
        throw BackupFile.unusable(file, e);
      }
      return ExitCode.OK;
    }

    private static Map<String, @Nullable Object> description(SnapshotFile file) {
      SnapshotStore.Snapshot snapshot = file.snapshot();
      return Json.object(
          "cluster_id",
          Long.toHexString(file.clusterId()),
          "index",
          snapshot.point().position().index(),
          "term",
          snapshot.point().position().term(),
          "members",
          LogCommand.text(snapshot.point().membership()),
          "bytes",
          snapshot.bytes(),
          "created",
          Instant.ofEpochMilli(snapshot.createdMillis()).toString());
    }
  }

  @Command(
      name = "restore",
      description = {
        "Create the data directory of a node for a new cluster from a backup.",
        "Run this for each node of the new cluster, with the same file, --members and --cluster-id."
            + " The cluster serves when all its nodes are running. If a node loses its disk later,"
            + " do not restore it again: start it with the setting cluster.join."
      })
  static final class Restore implements Callable<Integer> {
    private final CommandContext context;
    @Mixin OutputOption output = new OutputOption();

    @Parameters(paramLabel = "FILE", description = "The backup.")
    Path file = Path.of("");

    @Option(
        names = "--dir",
        required = true,
        paramLabel = "FOLDER",
        description = "The new data directory; must be empty or not exist.")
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
            "The new cluster's id, never used before. Default for a single member: a random id.")
    @Nullable String clusterId;

    @Mixin RevisionGap gap = new RevisionGap();

    Restore(CommandContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      List<ClusterMember> all = parseMembers();
      if (clusterId == null && all.size() > 1) {
        throw new CommandException(
            ExitCode.USAGE,
            "--cluster-id is required with several members, the same for each: for example "
                + Long.toHexString(NewCluster.randomId()));
      }
      long cluster = clusterId == null ? NewCluster.randomId() : parseClusterId(clusterId);
      TreeMap<Integer, Membership.Member> details = new TreeMap<>();
      all.forEach(
          member ->
              details.put(
                  member.id(), new Membership.Member(member.address().toString(), 0, false, 0)));
      Membership membership = Membership.of(details.keySet()).withDetails(details);
      restore(
          new NewDirectory.Founding(
              new MetaStore.Identity(cluster, nodeId), NewCluster.randomId(), membership));
      output.print(
          context,
          Json.object(
              "dir",
              directory.toString(),
              "node_id",
              nodeId,
              "cluster_id",
              Long.toHexString(cluster),
              "start_with",
              NewCluster.startCommand(
                  context,
                  directory,
                  nodeId,
                  cluster,
                  members,
                  membership.member(nodeId).address())));
      return ExitCode.OK;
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
        throw new CommandException(ExitCode.USAGE, String.valueOf(e.getMessage()));
      }
      if (parsed.stream().anyMatch(ClusterMember::learner)) {
        throw new CommandException(
            ExitCode.USAGE,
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
      throw new CommandException(
          ExitCode.USAGE,
          "--cluster-id " + hex + ": permitted: 1 to 16 hexadecimal digits, not all 0");
    }

    private void restore(NewDirectory.Founding founding) {
      PathCheck.file(file, "backup");
      PathCheck.toBeMade(directory);
      try {
        NewDirectory.restore(StorageOptions.DEFAULT, file, directory, founding, gap.after(file));
      } catch (StorageException.Corrupt e) {
        throw BackupFile.unusable(file, e);
      }
    }
  }

  private static void print(Snapshot snapshot, OutputOption output, CommandContext context) {
    output.print(
        context,
        Json.object(
            "node",
            snapshot.nodeId(),
            "index",
            snapshot.index(),
            "term",
            snapshot.term(),
            "bytes",
            snapshot.bytes()));
  }
}

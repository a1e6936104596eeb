package dengine.cli.cluster;

import dengine.api.Admin;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "upgrade",
    description = {
      "Raise the cluster version after all members run the new release.",
      "Needed only if a member has cluster.auto_upgrade = false. Afterwards, members cannot be"
          + " rolled back to an older release. Safe to repeat."
    })
public final class UpgradeCommand extends ClusterCommand {

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json or value (the cluster version). Default: table.")
  OutputFormat output = OutputFormat.TABLE;

  @Override
  public Integer call() {
    String version = cluster.withAdmin(context, Admin::upgrade);
    context
        .out()
        .println(
            switch (output) {
              case TABLE -> "the cluster version is " + version;
              case JSON -> Json.of(Json.object("cluster_version", version));
              case VALUE -> version;
            });
    return ExitCode.OK;
  }
}

package dengine.cli;

import dengine.cli.context.CliCommand;
import dengine.cli.context.ExitCode;
import dengine.cli.etcd.EtcdFlags;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.cli.output.Table;
import dengine.server.config.EffectiveSetting;
import dengine.server.config.Origin;
import dengine.server.config.ServerConfig;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "config",
    description = {
      "Show the configuration that a server would use, and where each value comes from.",
      "Exit code 78: the configuration is invalid; every problem is listed."
    })
final class ConfigCommand extends CliCommand implements Callable<Integer> {

  @Mixin ConfigOptions options = new ConfigOptions();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json, or value for a TOML file. Default: table.")
  @Nullable OutputFormat output;

  @Override
  public Integer call() {
    ServerConfig config = options.load(context.environment());
    switch (output == null ? OutputFormat.TABLE : output) {
      case TABLE ->
          context.out().print(table(config).within(FormatOptions.width(context), "VALUE"));
      case JSON ->
          context
              .out()
              .println(Json.of(config.effective().stream().map(ConfigCommand::json).toList()));
      case VALUE -> context.out().print(toml(config));
    }
    LocalWarnings.of(config, List.of()).forEach(context::report);
    EtcdFlags.warnings(context.environment()).forEach(context::report);
    return ExitCode.OK;
  }

  private static Table table(ServerConfig config) {
    Table table = new Table("KEY", "VALUE", "FROM");
    for (EffectiveSetting setting : config.effective()) {
      table.row(setting.key(), setting.toml().isEmpty() ? "-" : setting.toml(), setting.origin());
    }
    return table;
  }

  private static Object json(EffectiveSetting setting) {
    return Json.object(
        "key", setting.key(),
        "value", setting.toml().isEmpty() ? null : plain(setting.toml()),
        "from", setting.origin().toString());
  }

  private static String plain(String toml) {
    return toml.startsWith("\"") ? toml.substring(1, toml.length() - 1) : toml;
  }

  private static String toml(ServerConfig config) {
    StringBuilder text = new StringBuilder();
    String section = "";
    for (EffectiveSetting setting : config.effective()) {
      int dot = setting.key().lastIndexOf('.');
      if (!section.equals(setting.key().substring(0, dot))) {
        text.append(section.isEmpty() ? "" : "\n");
        section = setting.key().substring(0, dot);
        text.append('[').append(section).append("]\n");
      }
      text.append("# ").append(setting.meaning()).append('\n');
      // A schedule without a directory would cause a warning.
      boolean unused =
          section.equals("backup")
              && setting.origin() instanceof Origin.BuiltIn
              && config.backupDirectory().isEmpty();
      text.append(setting.toml().isEmpty() || unused ? "# " : "");
      text.append(setting.key(), dot + 1, setting.key().length());
      text.append(" = ").append(setting.toml()).append('\n');
    }
    return text.toString();
  }
}

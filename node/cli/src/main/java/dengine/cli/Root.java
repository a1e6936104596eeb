package dengine.cli;

import dengine.cli.cluster.DrainCommand;
import dengine.cli.cluster.LifecycleCommand;
import dengine.cli.cluster.MemberCommand;
import dengine.cli.cluster.StatusCommand;
import dengine.cli.cluster.TopCommand;
import dengine.cli.cluster.TransferCommand;
import dengine.cli.cluster.UpgradeCommand;
import dengine.cli.erase.EraseCommand;
import dengine.cli.etcd.ImportCommand;
import dengine.cli.export.ExportCommand;
import dengine.cli.kv.CasCommand;
import dengine.cli.kv.CompactCommand;
import dengine.cli.kv.DeleteCommand;
import dengine.cli.kv.GetCommand;
import dengine.cli.kv.LeaseCommand;
import dengine.cli.kv.PutCommand;
import dengine.cli.kv.ScanCommand;
import dengine.cli.kv.TtlCommand;
import dengine.cli.kv.TxnCommand;
import dengine.cli.kv.WatchCommand;
import dengine.cli.recipes.ElectCommand;
import dengine.cli.recipes.LockCommand;
import dengine.cli.security.AuthCommand;
import dengine.cli.security.CertCommand;
import dengine.cli.security.RoleCommand;
import dengine.cli.security.UserCommand;
import dengine.cli.service.ServiceCommand;
import dengine.cli.storage.LogCommand;
import dengine.cli.storage.RecoverCommand;
import dengine.cli.storage.SnapshotCommand;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

@Command(
    name = "dengine",
    description = "A distributed coordination store that survives the loss of machines.",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT,
    versionProvider = VersionCommand.Version.class,
    synopsisSubcommandLabel = "COMMAND",
    commandListHeading = "%nCommands:%n",
    optionListHeading = "%nOptions:%n",
    parameterListHeading = "%n")
final class Root {

  /// In the order of the help. Not in the annotation, because picocli would always examine all.
  static final List<Class<?>> COMMANDS =
      List.of(
          ServerCommand.class,
          InitCommand.class,
          DevCommand.class,
          PutCommand.class,
          GetCommand.class,
          DeleteCommand.class,
          CasCommand.class,
          TxnCommand.class,
          ScanCommand.class,
          WatchCommand.class,
          LeaseCommand.class,
          TtlCommand.class,
          CompactCommand.class,
          EraseCommand.class,
          LockCommand.class,
          ElectCommand.class,
          ServiceCommand.class,
          StatusCommand.class,
          LifecycleCommand.class,
          TopCommand.class,
          MemberCommand.class,
          TransferCommand.class,
          DrainCommand.class,
          UpgradeCommand.class,
          SnapshotCommand.class,
          ExportCommand.class,
          ImportCommand.class,
          LogCommand.class,
          RecoverCommand.class,
          AuthCommand.class,
          UserCommand.class,
          RoleCommand.class,
          CertCommand.class,
          BenchCommand.class,
          DoctorCommand.class,
          ConfigCommand.class,
          VersionCommand.class,
          HelpCommand.class,
          CompletionCommand.class,
          ManPageCommand.class,
          TrainCommand.class);

  @Option(
      names = {"-v", "--verbose"},
      scope = ScopeType.INHERIT,
      description = "Print more details, and a stack trace with each error.")
  boolean verbose;
}

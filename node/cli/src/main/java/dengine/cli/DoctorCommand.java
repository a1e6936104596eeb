package dengine.cli;

import dengine.cli.context.CliCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.NodeReport;
import dengine.cli.context.SecurityOptions;
import dengine.cli.doctor.Doctor;
import dengine.cli.doctor.Finding;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.cli.output.Table;
import dengine.engine.ReplicaStatus;
import dengine.grpc.admin.BackupSummary;
import dengine.grpc.admin.ReplicaSummary;
import dengine.server.config.ConfigException;
import dengine.server.config.HostPort;
import dengine.server.config.ServerConfig;
import dengine.server.config.exposure.Exposure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "doctor",
    description = {
      "Check whether this machine is suitable for a node: Java, disk, clock, port,"
          + " limits, memory, configuration.",
      "If a node is running at --listen, also check its data usage, settings and backups. That"
          + " is skipped if the node needs security options that are not given.",
      "Takes a few seconds. Exit code 1: a node cannot run here, or the state of the node that runs"
          + " here is disputed, diverged or being repaired."
    })
final class DoctorCommand extends CliCommand implements Callable<Integer> {

  /// Long enough for a TLS handshake and a password check on a busy machine.
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  @Mixin ConfigOptions options = new ConfigOptions();

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: table or json. Default: table.")
  @Nullable OutputFormat output;

  @ArgGroup(exclusive = false, heading = SecurityOptions.HEADING)
  SecurityOptions security = new SecurityOptions();

  @Override
  public Integer call() {
    Optional<HostPort> listen = Optional.ofNullable(options.listen).map(DoctorCommand::parse);
    List<Finding> findings = new ArrayList<>();
    ServerConfig config = load(findings);
    HostPort address = listen.orElseGet(() -> reachable(config.listenAddress()));
    Path directory = options.directory == null ? config.dataDir() : Path.of(options.directory);
    findings.addAll(new Doctor(directory, address).examine());
    checkExposure(config, findings);
    askNode(address, findings);
    // A server that reports its backups has also checked its own heap and permissions.
    boolean reported = findings.stream().anyMatch(f -> f.subject().equals("backup"));
    List<String> known = findings.stream().map(Finding::detail).toList();
    List<String> warnings =
        reported ? LocalWarnings.ofSettings(config, known) : LocalWarnings.of(config, known);
    warnings.forEach(warning -> findings.add(ofSetting(warning)));
    if (output == OutputFormat.JSON) {
      context.out().println(Json.of(findings.stream().map(DoctorCommand::json).toList()));
    } else {
      Table table = new Table("CHECK", "VERDICT", "FOUND");
      findings.forEach(f -> table.row(f.subject(), verdict(f), f.detail()));
      context.out().print(table);
    }
    return findings.stream().anyMatch(f -> f.verdict() == Finding.Verdict.FAILURE)
        ? ExitCode.NEGATIVE
        : ExitCode.OK;
  }

  private static HostPort parse(String listen) {
    try {
      return HostPort.parse(listen);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage("--listen " + listen + ": " + e.getMessage());
    }
  }

  private static HostPort reachable(HostPort listen) {
    return List.of("0.0.0.0", "::").contains(listen.host())
        ? new HostPort("127.0.0.1", listen.port())
        : listen;
  }

  /// Falls back to the defaults, so that the machine is checked even if the settings are invalid.
  private ServerConfig load(List<Finding> findings) {
    try {
      return options.load(context.environment());
    } catch (ConfigException e) {
      // CONFIG_PATH may be meant for another application.
      boolean explicit = options.config != null || !options.settings.isEmpty();
      Finding.Verdict verdict = explicit ? Finding.Verdict.FAILURE : Finding.Verdict.WARNING;
      e.problems().forEach(problem -> findings.add(new Finding("config", verdict, problem)));
      return ServerConfig.defaults();
    }
  }

  /// `--listen` alone may only say where a node runs, whose TLS settings are unknown here.
  private void checkExposure(ServerConfig config, List<Finding> findings) {
    boolean onlyAddress =
        options.listen != null && options.config == null && options.settings.isEmpty();
    if (onlyAddress && !isPortFree(findings)) {
      return;
    }
    try {
      Exposure.check(config);
    } catch (ConfigException e) {
      Finding.Verdict verdict = onlyAddress ? Finding.Verdict.WARNING : Finding.Verdict.FAILURE;
      e.problems().forEach(problem -> findings.add(new Finding("security", verdict, problem)));
    }
  }

  private static boolean isPortFree(List<Finding> findings) {
    return findings.stream().anyMatch(f -> isPort(f) && f.verdict() == Finding.Verdict.OK);
  }

  private static Finding ofSetting(String warning) {
    return new Finding("config", Finding.Verdict.WARNING, warning);
  }

  private static Finding ofBackup(BackupSummary backup) {
    return backup
        .problem()
        .map(text -> new Finding("backup", Finding.Verdict.WARNING, text + "; " + backup.last()))
        .orElseGet(() -> new Finding("backup", Finding.Verdict.OK, backup.last()));
  }

  /// Adds the state of the node at this address, or the reason why it could not be asked.
  private void askNode(HostPort address, List<Finding> findings) {
    List<String> asked = List.of(address.toString());
    boolean portFree = isPortFree(findings);
    for (NodeReport report : security.connector(context, asked).status(asked, PATIENCE)) {
      if (report instanceof NodeReport.Unreachable node && !portFree) {
        addUnasked(node, findings);
      } else if (report instanceof NodeReport.Reachable node) {
        confirmPort("node " + node.id() + " is running at " + address, findings);
      }
      if (report instanceof NodeReport.Reachable member && member.details().isPresent()) {
        NodeReport.Details known = member.details().get();
        findings.add(
            new Finding(
                "data",
                known.isNearlyFull() ? Finding.Verdict.WARNING : Finding.Verdict.OK,
                known.full()
                    + " of the limit used"
                    + (known.isNearlyFull()
                        ? ": delete keys, or raise limits.max_data_size and the heap or disk"
                        : "")));
        known
            .warnings()
            .forEach(text -> findings.add(new Finding("security", Finding.Verdict.WARNING, text)));
        known.replicas().ifPresent(view -> findings.addAll(ofReplicas(member.id(), view)));
        known.backup().ifPresent(backup -> findings.add(ofBackup(backup)));
        known
            .serviceProblems()
            .forEach(text -> findings.add(new Finding("service", Finding.Verdict.WARNING, text)));
        known.configWarnings().forEach(warning -> findings.add(ofSetting(warning)));
      }
    }
  }

  /// A node that rejects strangers is healthy. Its certificate need not name its listen address.
  private void addUnasked(NodeReport.Unreachable node, List<Finding> findings) {
    boolean isGuarded = node.lacksOptions(security.hasCredentials());
    if (isGuarded) {
      confirmPort("a node is running at " + node.address(), findings);
    }
    String why = node.reason() + (node.remedy().isEmpty() ? "" : "; " + node.remedy());
    findings.add(
        new Finding(
            "data",
            isGuarded ? Finding.Verdict.SKIPPED : Finding.Verdict.WARNING,
            "not checked, because " + node.address() + " could not be queried: " + why));
  }

  private static void confirmPort(String found, List<Finding> findings) {
    findings.replaceAll(f -> isPort(f) ? new Finding("port", Finding.Verdict.OK, found) : f);
  }

  private static boolean isPort(Finding finding) {
    return finding.subject().equals("port");
  }

  /// An alarm about this node is a failure, and one about another member is a warning.
  private static List<Finding> ofReplicas(int self, ReplicaStatus view) {
    ReplicaSummary replicas = new ReplicaSummary(Map.of(self, view));
    if (replicas.alarming().isEmpty()) {
      return List.of(new Finding("replica", Finding.Verdict.OK, replicas.state(self)));
    }
    return replicas.alarming().stream()
        .map(
            member ->
                new Finding(
                    "replica",
                    member.id() == self ? Finding.Verdict.FAILURE : Finding.Verdict.WARNING,
                    ReplicaSummary.alarm(member)))
        .toList();
  }

  private static Object json(Finding finding) {
    return Json.object(
        "check", finding.subject(), "verdict", verdict(finding), "found", finding.detail());
  }

  private static String verdict(Finding finding) {
    return finding.verdict().name().toLowerCase(Locale.ROOT);
  }
}

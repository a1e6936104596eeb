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
import dengine.grpc.admin.ReplicaSummary;
import dengine.server.config.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "doctor",
    description = {
      "Check whether this machine is suitable for a node: Java, disk, clock, port,"
          + " limits, memory.",
      "Takes a few seconds. Exit code 1: a node cannot run here, or the state of the node that runs"
          + " here is disputed, diverged or being repaired."
    })
final class DoctorCommand extends CliCommand implements Callable<Integer> {

  /// Long enough for a TLS handshake and a password check on a busy machine.
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  @Option(
      names = {"-d", "--dir"},
      paramLabel = "DIR",
      description = "The node's data directory, whose disk is measured. Default: ./data.")
  Path folder = Path.of("data");

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description =
          "The node's address. If a node is running there, its data usage is checked."
              + " Default: 127.0.0.1:9081.")
  String listen = "127.0.0.1:9081";

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: table or json. Default: table.")
  @Nullable OutputFormat output;

  @ArgGroup(exclusive = false, heading = SecurityOptions.HEADING)
  SecurityOptions security = new SecurityOptions();

  @Override
  public Integer call() {
    HostPort address;
    try {
      address = HostPort.parse(listen);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage("--listen " + listen + ": " + e.getMessage());
    }
    List<Finding> findings = new ArrayList<>(new Doctor(folder, address).examine());
    askNode(address, findings);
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

  /// Adds the state of the node at this address, or the reason why it could not be asked.
  private void askNode(HostPort address, List<Finding> findings) {
    List<String> asked = List.of(address.toString());
    boolean portFree =
        findings.stream().anyMatch(f -> isPort(f) && f.verdict() == Finding.Verdict.OK);
    for (NodeReport report : security.connector(context, asked).status(asked, PATIENCE)) {
      if (report instanceof NodeReport.Unreachable(_, String reason, String remedy) && !portFree) {
        String why = reason + (remedy.isEmpty() ? "" : "; " + remedy);
        findings.add(
            new Finding(
                "data",
                Finding.Verdict.WARNING,
                "not checked, because " + address + " could not be queried: " + why));
      } else if (report instanceof NodeReport.Answered node) {
        String found = "node " + node.id() + " is running at " + address;
        findings.replaceAll(f -> isPort(f) ? new Finding("port", Finding.Verdict.OK, found) : f);
      }
      if (report instanceof NodeReport.Answered answered && answered.details().isPresent()) {
        NodeReport.Details known = answered.details().get();
        findings.add(
            new Finding(
                "data",
                known.isNearlyFull() ? Finding.Verdict.WARNING : Finding.Verdict.OK,
                known.full()
                    + " of the limit used"
                    + (known.isNearlyFull()
                        ? ": delete keys, or raise limits.max_data_size"
                        : "")));
        known
            .warnings()
            .forEach(text -> findings.add(new Finding("security", Finding.Verdict.WARNING, text)));
        known.replicas().ifPresent(view -> findings.addAll(ofReplicas(answered.id(), view)));
      }
    }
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

package dengine.cli.service;

import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.ServiceToolCalls;
import dengine.cli.output.Json;
import dengine.proto.v1.ListServicesRequest;
import dengine.proto.v1.ListServicesResponse;
import dengine.proto.v1.ServiceInfo;
import java.io.Console;
import java.util.List;

/// A command that uses a node's tools for services.
abstract class ToolCommand extends ClusterCommand {
  /// How much of a list a terminal gets without `--limit`.
  static final int TERMINAL_ITEMS = 100;

  abstract int run(ServiceToolCalls tools);

  @Override
  public final Integer call() {
    List<String> endpoints = cluster.endpoints(context).endpoints();
    try (var tools =
        new ServiceToolCalls(cluster.connector(context), endpoints, cluster.timeout())) {
      return run(tools);
    }
  }

  static ListServicesResponse list(ServiceToolCalls tools) {
    return tools.read(node -> node.listServices(ListServicesRequest.getDefaultInstance()));
  }

  /// Asks the leader and stays with it, unless it is unreachable or has the tools off.
  final ListServicesResponse listOnLeader(ServiceToolCalls tools) {
    ListServicesResponse all = list(tools);
    if (all.getLeaderAddress().isEmpty()) {
      return all;
    }
    tools.prefer(all.getLeaderAddress());
    try {
      return list(tools);
    } catch (CommandException rejected) {
      context.report("only the leader knows the consumers' problems: " + rejected.getMessage());
      tools.moveOn();
      return all;
    }
  }

  /// Asks the user to type the name of what is about to be lost. False without a terminal.
  @SuppressWarnings("SystemConsoleNull") // since Java 25 it is null again without a terminal
  static boolean isConfirmed(String name, String verb) {
    Console console = System.console();
    if (console == null || !console.isTerminal()) {
      return false;
    }
    String typed = console.readLine("This cannot be undone. Type %s to %s it: ", text(name), verb);
    return typed != null && typed.strip().equals(name);
  }

  static ServiceInfo find(ListServicesResponse all, String name) {
    List<String> names = all.getServicesList().stream().map(ServiceInfo::getName).toList();
    if (!names.contains(name)) {
      throw new CommandException(
          ExitCode.REJECTED,
          "there is no service %s that you may use, only %s".formatted(text(name), names));
    }
    return all.getServices(names.indexOf(name));
  }

  /// Java replaces what it cannot decode in the locale, which would store or look up other text.
  static String argument(String given) {
    if (given.indexOf('\uFFFD') >= 0) {
      throw CommandException.usage(
          "the locale cannot represent an argument: set LC_ALL=C.UTF-8, or use JSON escapes");
    }
    return given;
  }

  /// An application's text, without what a terminal would interpret.
  static String text(String value) {
    return Json.printable(value);
  }
}

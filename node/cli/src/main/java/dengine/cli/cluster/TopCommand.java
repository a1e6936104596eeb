package dengine.cli.cluster;

import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import dengine.cli.context.SignalHandling;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.server.config.Durations;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "top",
    description = {
      "Show the state and load of every node, updated continuously. Quit with q or" + " Ctrl-C.",
      "If the output is not a terminal, each update is appended to it. Exit code 5:"
          + " with --count, there was no leader at the last update."
    })
public final class TopCommand extends ClusterCommand {

  @Mixin FormatOptions format = new FormatOptions();

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Exit after this many updates.")
  long count;

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      description = "Time between updates, at least 100ms. Default: 1s.")
  String interval = "1s";

  @Override
  public Integer call() {
    Duration pause = pause();
    if (count < 0) {
      throw CommandException.usage("--count = " + count + ", permitted: 0 for no limit, or more");
    }
    ConnectionOptions.Endpoints endpoints = cluster.endpoints(context);
    OutputFormat output = format.outputOr(OutputFormat.TABLE);
    if (output == OutputFormat.VALUE) {
      throw CommandException.usage(
          "top does not support the output format 'value': use table or json, or 'dengine"
              + " status'");
    }
    Screen screen = output == OutputFormat.TABLE ? Screen.of(context) : Screen.plain(context);
    SignalHandling signals = SignalHandling.onSignal(screen::close);
    try (screen) {
      var poller =
          new StatusPoller(cluster.connector(context), endpoints, cluster.explicitTimeout());
      return show(poller, screen, output, pause, endpoints);
    } finally {
      signals.completed();
    }
  }

  private Duration pause() {
    try {
      Duration parsed = Durations.parse(interval);
      if (parsed.compareTo(Duration.ofMillis(100)) < 0) {
        throw new IllegalArgumentException("out of range; permitted: 100ms to 1d");
      }
      return parsed;
    } catch (IllegalArgumentException e) {
      throw CommandException.usage("--interval " + interval + ": " + e.getMessage());
    }
  }

  private int show(
      StatusPoller poller,
      Screen screen,
      OutputFormat output,
      Duration pause,
      ConnectionOptions.Endpoints endpoints) {
    Optional<ClusterStatus> before = Optional.empty();
    long polledBefore = 0;
    for (long updates = 1; ; updates++) {
      long polled = System.nanoTime();
      ClusterStatus now = poller.poll();
      TopView view = new TopView(now, before, Duration.ofNanos(polled - polledBefore));
      boolean isRead =
          output == OutputFormat.JSON
              ? screen.line(Json.of(view.json()))
              : screen.show(view.text(FormatOptions.width(context)));
      if (updates == count) {
        screen.close();
        now.requireLeader(endpoints);
        return ExitCode.OK;
      }
      Duration left = pause.minusNanos(System.nanoTime() - polled);
      if (!isRead || screen.awaitQuitFor(left.isNegative() ? Duration.ZERO : left)) {
        return ExitCode.OK;
      }
      before = Optional.of(now);
      polledBefore = polled;
    }
  }
}

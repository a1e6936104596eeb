package dengine.cli.service;

import dengine.cli.context.ServiceToolCalls;
import dengine.cli.output.OutputOption;
import dengine.cli.rows.DataCalls;
import dengine.proto.v1.ServiceInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// A command that changes the stored data of a service.
abstract class DataCommand extends ToolCommand {

  static final String MISSING_FIELDS =
      "Accept rows that lack fields, as those from an earlier release may.";

  @Mixin OutputOption output = new OutputOption();

  @Parameters(index = "0", paramLabel = "SERVICE", description = "The service's name.")
  String service = "";

  @Option(names = "--dry-run", description = "Check and show the change, but do not make it.")
  boolean dryRun;

  abstract int change(ServiceInfo info, DataCalls calls) throws IOException;

  boolean allowsMissingFields() {
    return false;
  }

  /// How long a call is retried.
  Duration patience() {
    return cluster.timeout();
  }

  @Override
  final int run(ServiceToolCalls tools) {
    ServiceInfo info = find(list(tools), service);
    List<String> endpoints = cluster.endpoints(context).endpoints();
    try (var calls =
        new DataCalls(
            cluster.connector(context),
            endpoints,
            cluster.timeout(),
            patience(),
            new DataCalls.Target(service, allowsMissingFields()),
            this::warn)) {
      int code = change(info, calls);
      if (dryRun) {
        context.report("this was a dry run; nothing was changed");
      }
      return code;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  final void warn(String warning) {
    context.report("warning: " + text(warning));
  }
}
